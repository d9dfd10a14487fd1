"""Runs a job every five seconds, and ends with any error but an outage."""

import os
import time

import tenure

while True:
    try:
        tenure.once("report", 5, lambda term: print(f"work={os.getpid()}", flush=True))
    except tenure.Error as error:
        if error.code != "unreachable":
            raise
        print(error, flush=True)
    time.sleep(5 - time.time() % 5)
