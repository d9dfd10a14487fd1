import os

import tenure
from apscheduler.schedulers.background import BackgroundScheduler
from django.core.management import call_command
from django.core.wsgi import get_wsgi_application
from django.db import connections

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "settings")
application = get_wsgi_application()


def run(command, schedule):
    def work(term):
        try:
            call_command(command)
        finally:
            connections.close_all()  # only those of this thread

    tenure.once(command, schedule, work)


def start_scheduler():
    scheduler = BackgroundScheduler(job_defaults={"misfire_grace_time": None})
    scheduler.add_executor("threadpool", max_workers=1000)
    scheduler.add_job(run, "cron", second="*", args=["report", 1], max_instances=2)
    scheduler.start()
    return scheduler
