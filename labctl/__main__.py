"""The `labctl` entry point; Ctrl-C exits silently, even during imports."""

import gc
import sys
from typing import NoReturn

_EXIT_INTERRUPTED = 130  # as in `labctl.base.errors`, which is not imported yet


def main() -> NoReturn:
    """Run the command line and exit."""
    gc.set_threshold(50_000)  # imports make many objects and hardly any garbage
    try:
        from labctl.base.shipped import SHIPPED

        sys.path.insert(0, str(SHIPPED))
        from labctl.cli.run import run
    except KeyboardInterrupt:
        sys.exit(_EXIT_INTERRUPTED)
    except Exception as error:
        _report_failed_import(error)
        raise
    gc.freeze()
    run()


def _report_failed_import(error: Exception) -> None:
    """Print a LabError, such as that for an unsupported Typer, and exit."""
    from labctl.base.console.console import Console
    from labctl.base.errors import LabError
    from labctl.core.execution.language import usable_language

    if isinstance(error, LabError):
        Console(usable_language("")).fail(error)
        sys.exit(error.code)


if __name__ == "__main__":
    # Like the `labctl` command, do not let a student's file import its neighbours.
    if not sys.flags.safe_path:
        del sys.path[0]
    main()
