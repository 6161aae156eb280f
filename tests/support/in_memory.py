"""Runs a command with its temporary files in memory, where the machine has room.

    python -m tests.support.in_memory pytest tests/labctl

A simulated lab replaces small files all the time, and a disk flushes each of them.
"""

import os
import subprocess
import sys
from tempfile import TemporaryDirectory

from labctl.base.system.parallel import scratch_parent


def main():
    parent = scratch_parent()
    if (
        parent is None or os.statvfs(parent).f_flag & os.ST_NOEXEC
    ):  # tests write scripts
        return subprocess.call(sys.argv[1:])
    with TemporaryDirectory(dir=parent, ignore_cleanup_errors=True) as folder:
        return subprocess.call(sys.argv[1:], env={**os.environ, "TMPDIR": folder})


if __name__ == "__main__":
    sys.exit(main())
