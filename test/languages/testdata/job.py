"""The job. It logs its start and its end for the test, which can prolong it with "hold".

The file "fail" makes it fail.
"""

import os
import subprocess
import time


def log(event, term, job):
    with open("runs.log", "a") as file:
        file.write(f"{event} {term.at:%FT%TZ} {os.getpid()} {job}\n")


def report(term, job="report"):
    if os.path.exists("fail"):
        raise TimeoutError("out_of_order")
    log("start", term, job)
    time.sleep(0.3)
    if os.path.exists("hold"):
        subprocess.run(["sh", "hold"], check=True)
    log("end" if term.held() else "lost", term, job)
