"""The job. It logs its start and its end for the test."""

import os
import time


def log(event, term):
    with open("runs.log", "a") as file:
        file.write(f"{event} {term.at:%FT%TZ} {os.getpid()}\n")


def report(term):
    log("start", term)
    time.sleep(0.3)
    log("end" if term.held() else "lost", term)
