"""Beat sends a task each second, and another each minute. The worker prints them."""

import os
import signal

from celery import Celery
from celery.beat import BeatLazyFunc
from celery.schedules import crontab


def while_sending():
    if os.getenv("TERM_WHILE_SENDING"):
        signal.raise_signal(signal.SIGTERM)


app = Celery(broker=os.environ["BROKER"])
app.conf.timezone = "Asia/Kolkata"
app.conf.beat_schedule = {
    "report": {"task": "tasks.report", "schedule": 1, "args": [os.getenv("TENURE_TOKEN")]},
    "bill": {"task": "tasks.bill", "schedule": crontab(), "args": [BeatLazyFunc(while_sending)]},
}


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
def mark():
    print("marked")
