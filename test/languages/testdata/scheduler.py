"""A program with a scheduler, and without a server that handles its signals."""

import signal
import sys
import threading

from wsgi import start_scheduler

serve = threading.Event().wait

signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
scheduler = start_scheduler()
try:
    serve()
finally:
    scheduler.shutdown()  # waits for a running job
