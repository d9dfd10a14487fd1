from queue import Queue

import tenure
from app import relay, report


def test_the_report_is_sent_once():
    sent = []
    assert report(sent.append).here
    assert not report(sent.append).here  # as on a second replica
    assert len(sent) == 1


def test_the_relay_hands_over():
    sent = Queue()
    with tenure.Election("relay", lambda term: relay(term, sent.put)) as first:
        token = sent.get(timeout=30)
        with tenure.Election("relay", lambda term: relay(term, sent.put)):
            first.stop()  # waits until relay has returned
            assert sent.get(timeout=30) > token
