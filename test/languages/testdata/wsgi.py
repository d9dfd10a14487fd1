import tenure
from apscheduler.schedulers.background import BackgroundScheduler
from job import report


def start_scheduler():
    scheduler = BackgroundScheduler(job_defaults={"misfire_grace_time": None})
    scheduler.add_executor("threadpool", max_workers=1000)
    scheduler.add_job(tenure.once, "cron", second="*", args=["report", 1, report], max_instances=2)
    scheduler.start()
    return scheduler


def app(environ, start_response):
    start_response("204 No Content", [])
    return []
