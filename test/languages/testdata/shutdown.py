import signal
import sys


def on_signals(handler):
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, handler)


def shut_down(*_):
    on_signals(signal.SIG_IGN)  # a second signal must not interrupt the clean-up
    sys.exit(0)
