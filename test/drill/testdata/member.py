"""A service whose function fails after 20 s while the file $BROKEN exists."""

import os

import tenure


def work(term):
    print("the work begins", flush=True)
    while not term.ended.wait(20):
        if os.path.exists(os.environ["BROKEN"]):
            raise RuntimeError("no broker")


tenure.campaign("work", work, ttl=30)
