"""The process in which `grade --run-code` checks one submitted file."""

import sys

from labctl import commands
from labctl.classroom.grader.code_process import check_in_this_process
from labctl.system.revision import limited_to

if __name__ == "__main__":
    commands.load()
    track, revision = sys.argv[1:]
    with limited_to(int(revision)):
        check_in_this_process(track)
