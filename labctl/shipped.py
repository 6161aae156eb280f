"""What comes with `labctl`: `node/`, `simulator/`, `conf/` and the Dockerfile.

In a checkout they are next to it. Installed, they are inside it: under a name like
`node` anybody's module may be imported, and another distribution may overwrite a file.
Our own processes find ours first, wherever they are started.
"""

import os
import sys
from pathlib import Path

_HERE = Path(__file__).resolve().parent
_INSTALLED = _HERE / "bundled"
SHIPPED = _INSTALLED if _INSTALLED.is_dir() else _HERE.parent


def python(*words: str) -> list[str]:
    """Return a command of our interpreter; it takes no modules from where it starts."""
    return [sys.executable, "-P", *words]


def our_environment() -> dict[str, str]:
    """Return this process's environment; in it our modules are found before others."""
    paths = (str(SHIPPED), os.environ.get("PYTHONPATH", ""))
    return {
        **os.environ,
        "PYTHONPATH": os.pathsep.join(filter(None, paths)),
        "PYTHONIOENCODING": "utf-8",  # we read their output, whatever the code page
    }


def at_hand(path: Path) -> Path:
    """Return the path, or what is shipped under it: `conf/lab.yaml` is everywhere."""
    shipped = SHIPPED / path
    ours = path.parts[:1] == ("conf",) and not path.exists() and shipped.exists()
    return shipped if ours else path
