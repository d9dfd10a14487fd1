"""Beat sends a task each second. The worker prints the token of its sender."""

import os

from celery import Celery

app = Celery(broker=os.environ["BROKER"])
app.conf.beat_schedule = {
    "report": {"task": "tasks.report", "schedule": 1, "args": [os.getenv("TENURE_TOKEN")]},
}


@app.task
def report(token):
    print(f"sent with token {token}.")
