"""Gives work a clean-up that the script "hold" prolongs. The file "fail" makes either fail."""

import os
import subprocess


def check():
    if os.path.exists("fail"):
        raise TimeoutError("out_of_order")


def troubled(work):
    def run(term):
        check()
        try:
            work(term)
        finally:
            subprocess.run(["sh", "hold"], check=True)
            print("cleaned up")
            check()

    return run
