import asyncio

import tenure
from apscheduler.schedulers.asyncio import AsyncIOScheduler
from job import log


async def report(term, job="report"):
    log("start", term, job)
    await asyncio.sleep(0.3)
    log("end" if term.held() else "lost", term, job)


async def app(scope, receive, send):
    await receive()  # the test sends no requests, so this is the start of the lifespan
    scheduler = AsyncIOScheduler(job_defaults={"misfire_grace_time": None})
    scheduler.add_job(
        tenure.once_async, "cron", second="*", args=["report", 1, report], max_instances=2
    )
    scheduler.start()
    await send({"type": "lifespan.startup.complete"})
    await receive()
    scheduler.shutdown()
    await send({"type": "lifespan.shutdown.complete"})
