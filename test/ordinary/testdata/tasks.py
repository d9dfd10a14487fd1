"""A Celery application. The test appends its schedule. Each task names the host of the beat that has sent it."""

import dbm.gnu  # Debian's python3-gdbm. With Python's other modules for the file of plain beat, a kill loses that file's content.
import os
import socket
import time

from celery import Celery
from celery.schedules import crontab
from job import work

time.sleep(3)  # the imports of a large project

app = Celery(broker=os.environ["BROKER"])


@app.task
def report(name: str, sender: str) -> None:
    work(name, host=sender)


def schedule(name: str, minute: str, hour: str) -> None:
    app.conf.beat_schedule[name] = {"task": "tasks.report", "schedule": crontab(minute, hour), "args": [name, socket.gethostname()]}


