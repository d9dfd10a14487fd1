"""The state machine, on clocks that the test moves. ../../cases.json covers the rest."""

from __future__ import annotations

import json
import random
import unittest
from unittest import mock

from tenure._protocol import MAX_LINE, BaseTerm, Session

HELLO = b'{"ev":"hello","v":1,"ops":["due"]}\n'
ELECTED = b'{"ev":"elected","token":7}\n'
VALID = b'{"ev":"valid","token":7,"left_ms":9000}\n'


class SessionTest(unittest.TestCase):
    def setUp(self) -> None:
        patch = mock.patch("tenure._protocol.now", return_value=(0, 0))
        self.now = patch.start()
        self.addCleanup(patch.stop)

    def leading(self) -> tuple[Session[BaseTerm], BaseTerm]:
        """Ask at 0 s, and get an answer of 9 s at 2 s."""
        self.now.return_value = (0, 0)
        session = Session(BaseTerm, {"op": "lead"})
        session.feed(HELLO + ELECTED)
        session.tick()
        self.assertIsNone(session.take())
        self.now.return_value = (2, 2)
        session.feed(VALID)
        term = session.take()
        assert term
        return session, term

    def test_an_agent_that_would_ignore_in_order_gets_no_request(self) -> None:
        session = Session(BaseTerm, {"op": "once", "in_order": True})
        session.feed(HELLO)
        session.bye()
        self.assertIn("too old for in_order", str(session.failure))
        self.assertEqual(session.output, b"")

    def test_either_clock_ends_the_term_without_a_tick(self) -> None:
        for late in (9, 2), (2, 9):
            _, term = self.leading()
            self.now.return_value = (8.9, 8.9)
            self.assertTrue(term.held())
            self.now.return_value = late
            self.assertFalse(term.held())
            self.assertEqual(term.cause, "expired")
            self.now.return_value = (2, 2)
            self.assertFalse(term.held())

    def test_a_late_answer_does_not_revive_the_term(self) -> None:
        session, term = self.leading()
        self.now.return_value = (3, 3)
        session.tick()
        self.assertEqual(session.output.count(b'"ask"'), 2)
        self.now.return_value = (10, 10)
        session.feed(VALID)
        self.assertFalse(term.held())

    def test_a_clean_stop_ends_the_term_but_not_the_asking(self) -> None:
        session, term = self.leading()
        session.feed(b'{"ev":"stop","token":7,"cause":"drained","lost":false}\n')
        self.assertEqual((term.held(), term.cause), (False, "drained"))
        self.now.return_value = (3, 3)
        session.tick()
        self.assertEqual(session.output.count(b'"ask"'), 2)

    def test_bad_lines_end_the_term(self) -> None:
        for data in (
            b"{\n",
            b"[]\n",
            b"\xff\n",
            b"[" * 60000 + b"\n",
            b" " * (MAX_LINE + 1),
            VALID.replace(b"9000", b"Infinity"),
            VALID.replace(b"9000", b"9" * 400),
        ):
            session, term = self.leading()
            session.feed(data)
            self.assertIn("invalid line", str(session.failure))
            self.assertFalse(term.held())

    def test_random_lines_never_raise_or_finish_running_work(self) -> None:
        rand = random.Random(1)
        values: list[object] = [7, 7, 7, 0, 9000, -1, 1.5, True, False, None, "", [], {}]
        for _ in range(500):
            session, _term = self.leading()
            for _ in range(5):
                line = {name: rand.choice(values) for name in ("token", "left_ms", "lost", "cause")}
                line["ev"] = rand.choice(["hello", "elected", "valid", "stop", "error", "new"])
                session.feed(json.dumps(line).encode() + b"\n")
                session.tick()
            self.assertNotIn(b'"done","token":7', session.output)
