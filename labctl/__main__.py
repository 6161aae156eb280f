"""The `labctl` entry point; Ctrl-C exits silently, even during imports."""

import gc
import sys
from typing import NoReturn

_EXIT_INTERRUPTED = 130  # as in `labctl.errors`, which is not imported yet


def main() -> NoReturn:
    """Run the command line and exit."""
    gc.set_threshold(50_000)  # imports make many objects and hardly any garbage
    try:
        from labctl.shipped import SHIPPED

        sys.path.insert(0, str(SHIPPED))
        from labctl.cli.run import run
    except KeyboardInterrupt:
        sys.exit(_EXIT_INTERRUPTED)
    gc.freeze()
    run()


if __name__ == "__main__":
    main()
