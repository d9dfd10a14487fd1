"""Derives the version from the git commit, so that pip replaces an install of an older commit."""

import subprocess
from pathlib import Path

from setuptools import setup

tool = Path(__file__).resolve().parent / "../../tools/packages/version"
try:
    version = subprocess.check_output([tool], text=True).strip()
except (OSError, subprocess.CalledProcessError):  # outside the repository, or no bash
    version = "0.11.1-dev"
setup(version=version)
