"""A shard whose function outlives its term while the file $BROKEN exists."""

import os
import time

import tenure


def work(term):
    print("the work begins", flush=True)
    term.ended.wait()
    while os.path.exists(os.environ["BROKEN"]):
        time.sleep(1)


tenure.shards("work", 1, work, ttl=30, never_exit=True)
