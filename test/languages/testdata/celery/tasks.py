"""Beat sends a task each second, and another each minute. The worker prints them."""

import os
import signal
from datetime import datetime, timezone

from celery import Celery
from celery.beat import BeatLazyFunc
from celery.schedules import crontab
from celery.signals import after_task_publish


def while_sending():
    if os.getenv("TERM_WHILE_SENDING"):
        signal.raise_signal(signal.SIGTERM)


@after_task_publish.connect(sender="tasks.fatal")
def die(**_):
    if not os.path.exists("died"):
        os.mkdir("died")
        signal.raise_signal(signal.SIGKILL)


app = Celery(broker=os.environ["BROKER"])
app.conf.timezone = "Asia/Kolkata"
app.conf.beat_schedule = {
    "report": {"task": "tasks.report", "schedule": 1, "args": [os.getenv("TENURE_TOKEN")]},
    "bill": {"task": "tasks.bill", "schedule": crontab(), "args": [BeatLazyFunc(while_sending)]},
}
if os.getenv("KILL_AFTER_SENDING"):
    long_ago = datetime(2000, 1, 1, tzinfo=timezone.utc)
    overdue = {"task": "tasks.fatal", "schedule": 3600, "last_run_at": long_ago}
    app.conf.beat_schedule["fatal"] = overdue


@app.task
def report(token):
    print(f"sent with token {token}.")


@app.task
def bill(_):
    print("the minute's task")


@app.task
def log(job: str) -> None:
    with open("runs.log", "a") as file:
        file.writelines(f"{event} - {os.getpid()} {job}\n" for event in ("start", "end"))


@app.task
def fatal():
    print("the fatal task")


@app.task
def mark():
    print("marked")
