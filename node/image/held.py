"""`python -m node.image.held FILE zoo.cfg`: runs the server once FILE exists.

Starting a container and importing the server take most of a start. With this entry
point a lab does both for all its nodes at once, and still starts the servers in order.
"""

import os
import sys
import time
from contextlib import suppress
from importlib import import_module
from pathlib import Path

from node.__main__ import main as run_server
from node.image.restarts import renew_lab_variables

_POLL_S = 0.01
_LAZY_IMPORTS = ("node.shell.admin_port", "uvloop")  # the server needs them to start


def main() -> None:
    """Load the server, wait for the file, then run it."""
    for name in _LAZY_IMPORTS:
        with suppress(ImportError):  # uvloop is optional
            import_module(name)
    release = Path(sys.argv.pop(1))
    while not release.exists():
        time.sleep(_POLL_S)
    renew_lab_variables(os.environ)
    run_server()


if __name__ == "__main__":
    main()
