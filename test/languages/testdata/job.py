"""The job. It logs its start and its end for the test, which can prolong it with "hold"."""

import os
import subprocess
import time


def log(event, term):
    with open("runs.log", "a") as file:
        file.write(f"{event} {term.at:%FT%TZ} {os.getpid()}\n")


def report(term):
    log("start", term)
    time.sleep(0.3)
    if os.path.exists("hold"):
        subprocess.run(["sh", "hold"], check=True)
    log("end" if term.held() else "lost", term)
