"""Cleans up, unless another process does."""

import tenure


def clean_up(term):
    print("cleaning")
    term.ended.wait()


try:
    with tenure.lead("cleanup", timeout=0) as term:
        clean_up(term)
except tenure.Taken:
    print("another process leads")
