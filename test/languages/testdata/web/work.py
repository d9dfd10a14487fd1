"""The user's functions for main.py and app.py. The file "migrating" prolongs a migration."""

import asyncio
import contextlib
import os
import time

from job import report as report
from wsgi import start_scheduler as start_scheduler

CODE = "first"


@contextlib.contextmanager
def logged(name):
    with open(name + ".log", "a", buffering=1) as file:
        file.write(f"start {os.getpid()} {CODE}\n")
        try:
            yield
        finally:
            file.write(f"end {os.getpid()} {CODE}\n")


def apply_migrations():
    with logged("migrations"):
        time.sleep(0.3)
        while os.path.exists("migrating"):
            time.sleep(0.05)


async def poll(term):
    with logged("task"):
        await asyncio.sleep(1)


def consume(term):
    with logged("task"):
        term.ended.wait()
