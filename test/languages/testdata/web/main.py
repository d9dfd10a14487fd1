import asyncio
from contextlib import asynccontextmanager

import tenure
from apscheduler.schedulers.background import BackgroundScheduler
from fastapi import FastAPI
from work import apply_migrations, poll, report


def migrate():
    with tenure.lead("migrate", ttl=30, heartbeat=3):
        apply_migrations()


async def keep_polling(term):
    while term.held():
        await poll(term)
        await asyncio.sleep(1)


@asynccontextmanager
async def lifespan(app):
    await asyncio.to_thread(migrate)
    scheduler = BackgroundScheduler(job_defaults={"misfire_grace_time": None})
    scheduler.add_executor("threadpool", max_workers=1000)
    scheduler.add_job(tenure.once, "cron", second="*", args=["report", 1, report], max_instances=2)
    scheduler.start()
    try:
        async with tenure.Election("poller", keep_polling):
            yield
    finally:
        scheduler.shutdown()  # waits for a running job


app = FastAPI(lifespan=lifespan)
