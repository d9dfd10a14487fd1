"""The program of TestEnds: ends.py RUNTIME KIND FUNCTION PROGRAM. ends_test.go has the words."""

import sys

RUNTIME, KIND, FUNCTION, PROGRAM = sys.argv[1:]
if RUNTIME == "gevent":
    __import__("gevent.monkey").monkey.patch_all()
if RUNTIME == "eventlet":
    __import__("eventlet").monkey_patch()

import _thread
import asyncio
import concurrent.futures
import functools
import os
import posix
import signal
import threading
import time

import tenure

OPTIONS = {"ttl": float(os.environ["TTL"])}
if os.environ["RETRY"] and KIND == "job":
    OPTIONS["retry"] = os.environ["RETRY"]


class Stop(threading.Event):
    """Can make TERM arrive in the client's own greenlet, which polls this event."""

    signals = False

    def is_set(self):
        if self.signals:
            self.signals = False
            signal.raise_signal(signal.SIGTERM)
        return super().is_set()


stop = Stop()


def say(word):
    posix.write(1, f"{word}\n".encode())  # A handler cannot use the os.write of eventlet.


def goes_on(term):
    if FUNCTION == "blocks":  # PyDLL keeps the GIL.
        __import__("ctypes").PyDLL(None).system(b"until [ -e go ]; do sleep 0.05; done")
    return term.held() if FUNCTION == "polls" else not os.path.exists("go")


def end(term):
    if FUNCTION == "blocks":
        say("unblocked")
        term.held()
    if FUNCTION == "throws":
        raise KeyError("broken")
    if FUNCTION == "gives up":
        term.give_up()
    if FUNCTION.startswith("exits"):
        sys.exit(int(FUNCTION[-1]))


class Signals:
    """Makes TERM arrive while Python frees a function's variables, after its last statement."""

    __del__ = staticmethod(functools.partial(_thread.interrupt_main, signal.SIGTERM))


def work(term):
    say("begun")
    if FUNCTION.endswith("interrupts the client"):
        stop.signals = True
        time.sleep(600)
    if FUNCTION == "returns into TERM":
        _variable = Signals()
        return
    if FUNCTION == "subscribes":
        term.ended.wait()
        return
    try:
        while goes_on(term):
            time.sleep(0.02)
    except KeyboardInterrupt:
        if FUNCTION == "exits 0":
            sys.exit(0)
        raise
    end(term)


async def work_async(term):
    say("begun")
    try:
        while goes_on(term):
            await asyncio.sleep(0.02)
    except asyncio.CancelledError:
        if FUNCTION != "subscribes":
            raise
    end(term)


def quit_at_once(_):
    if PROGRAM.endswith("dies"):
        os._exit(1)
    sys.exit(int(PROGRAM[-1]))


def awaited_job(term):
    def await_job():
        task.add_done_callback(quit_at_once)

    def on_signal():
        await_job()
        say("signalled")

    task = asyncio.create_task(work_async(term))
    if "first" in PROGRAM:
        await_job()
    else:
        task.get_loop().add_signal_handler(signal.SIGTERM, on_signal)
    return task


def on_term(number, _):
    signal.signal(number, signal.SIG_DFL)
    say("signalled")
    if PROGRAM in ("exits", "pool", "scheduler"):
        sys.exit(0)
    if PROGRAM == "throws":
        raise RuntimeError("stopping")
    if PROGRAM == "cancels":
        stop.set()


def job():
    say(tenure.once("e", "@yearly", work, stop=stop, **OPTIONS).state)


def main():
    if PROGRAM == "pool":
        concurrent.futures.ThreadPoolExecutor().submit(job)
        time.sleep(600)
    elif PROGRAM == "scheduler":
        with concurrent.futures.ThreadPoolExecutor() as pool:
            pool.submit(job)
            time.sleep(600)
    elif KIND == "job":
        job()
    elif KIND == "leader":
        with tenure.lead("e", **OPTIONS) as term:
            work(term)
    else:
        handle = tenure.Election("e", **OPTIONS).start()
        while not handle.held():
            time.sleep(0.02)
        work(handle)
        if FUNCTION == "stops":
            handle.stop()


async def main_async():
    if PROGRAM == "cancels":
        task = asyncio.current_task()
        task.get_loop().add_signal_handler(signal.SIGTERM, lambda: (task.cancel(), say("signalled")))
    if KIND == "job":
        function = awaited_job if PROGRAM.startswith("awaits") else work_async
        say((await tenure.once_async("e", "@yearly", function, **OPTIONS)).state)
    elif KIND == "leader":
        async with tenure.lead_async("e", **OPTIONS) as term:
            await work_async(term)
    else:

        async def hold(term):
            await term.ended.wait()

        handle = tenure.Election("e", hold, **OPTIONS).start()
        while not handle.held():
            await asyncio.sleep(0.02)
        await work_async(handle)
        if FUNCTION == "stops":
            await handle.stop_async()


signal.signal(signal.SIGINT, signal.default_int_handler)  # A shell's background job ignores it.
if PROGRAM:
    signal.signal(signal.SIGTERM, on_term)
if RUNTIME == "asyncio":
    asyncio.run(main_async())
else:
    main()
