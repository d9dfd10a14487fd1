"""A program with a scheduler, and without a server that handles its signals."""

import signal
import sys
import time

from wsgi import start_scheduler


def serve() -> None:
    while True:  # An endless wait would miss a signal that the kernel gives to another thread.
        time.sleep(0.2)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
scheduler = start_scheduler()
try:
    serve()
finally:
    scheduler.shutdown()  # waits for a running job
