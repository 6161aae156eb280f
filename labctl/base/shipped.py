"""Locate the bundled files: `node/`, `simulator/`, `conf/` and the Dockerfile.

In a checkout they are next to the `labctl` package. Once installed they are inside it,
because a top-level `node` could be shadowed or overwritten by another package. Our
subprocesses import the bundled copies first, whatever their working directory.
"""

import os
import sys
from pathlib import Path

_PACKAGE_DIR = Path(__file__).resolve().parents[1]
_INSTALLED_DIR = _PACKAGE_DIR / "bundled"
SHIPPED = _INSTALLED_DIR if _INSTALLED_DIR.is_dir() else _PACKAGE_DIR.parent


def python(*args: str) -> list[str]:
    """Return a Python command line that ignores modules in the working directory."""
    return [sys.executable, "-P", *args]


def our_environment() -> dict[str, str]:
    """Return the environment for a subprocess, with our modules first on its path."""
    paths = (str(SHIPPED), os.environ.get("PYTHONPATH", ""))
    return {
        **os.environ,
        "PYTHONPATH": os.pathsep.join(filter(None, paths)),
        "PYTHONIOENCODING": "utf-8",  # we read their output, whatever the code page
    }


def is_bundled(path: Path) -> bool:
    """Return whether a file or folder, such as an exercise, came with labctl."""
    return path.resolve().is_relative_to((SHIPPED / "conf").resolve())


def resolve_conf_path(path: Path) -> Path:
    """Return the path, or the bundled copy if it names a missing `conf/` file."""
    shipped = SHIPPED / path
    use_bundled = path.parts[:1] == ("conf",) and not path.exists() and shipped.exists()
    return shipped if use_bundled else path
