"""`explain` on a Python that was built without SQLite."""

import subprocess
import sys

from labctl.base.errors import ENVIRONMENT

PROGRAM = """
import sys
sys.modules["_sqlite3"] = None
from labctl.core.execution.sandbox import Sandbox
from labctl.cli.commands import load
load()
with Sandbox() as box:
    assert "majority" in box.run("explain quorum").out
    result = box.run(["explain", sys.argv[1]])
print(result.err)
sys.exit(result.code)
"""


def test_term_is_explained_and_a_story_says_what_is_missing():
    story = "my servers keep dropping their followers whenever the disk gets busy"
    result = subprocess.run(
        [sys.executable, "-c", PROGRAM, story], capture_output=True, check=False
    )
    assert result.returncode == ENVIRONMENT, result.stderr
    assert b"without SQLite" in result.stdout
