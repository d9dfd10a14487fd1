"""Cleans up, unless another process does."""

import tenure
from shutdown import on_signals, shut_down


def clean_up(term):
    print("cleaning")
    term.ended.wait()


if __name__ == "__main__":
    on_signals(shut_down)
    try:
        with tenure.lead("cleanup", timeout=0) as term:
            clean_up(term)
    except tenure.Taken:
        print("another process leads")
