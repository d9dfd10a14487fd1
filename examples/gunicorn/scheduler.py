"""The scheduler. Every worker campaigns, and the leader runs the job."""

import logging
import os

import psycopg

PERIOD = float(os.environ.get("PERIOD", "5"))
DATABASE_URL = os.environ["DATABASE_URL"]
# A frozen worker must not keep the fence's row locked.
LIMITS = "-c idle_in_transaction_session_timeout=5s -c statement_timeout=5s"
FENCE = """UPDATE tenure_fences SET token = %(token)s, writes = writes + 1
    WHERE election = 'scheduler' AND token <= %(token)s"""


def schedule(term):
    while not term.ended.wait(PERIOD) and term.held():
        try:
            tick(term.token)
        except Exception:
            logging.getLogger(__name__).exception("the job has failed")


def tick(token):
    with psycopg.connect(DATABASE_URL, connect_timeout=5, options=LIMITS) as db:  # one transaction
        if db.execute(FENCE, {"token": token}).rowcount == 0:
            raise RuntimeError("a newer leader has written")
        db.execute("INSERT INTO ticks (token, pid) VALUES (%s, %s)", [token, os.getpid()])
