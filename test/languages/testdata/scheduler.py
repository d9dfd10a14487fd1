"""A program with a scheduler, and without a server that handles its signals."""

import time

from shutdown import on_signals, shut_down
from wsgi import start_scheduler


def serve() -> None:
    while True:  # An endless wait would miss a signal that the kernel gives to another thread.
        time.sleep(0.2)


if __name__ == "__main__":
    on_signals(shut_down)
    scheduler = start_scheduler()
    try:
        serve()
    finally:
        scheduler.shutdown()  # waits for a running job
