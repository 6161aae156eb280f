"""Finds the PyPy that `make .venv/pypy/test-ready` installs."""

from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / ".venv" / "pypy"
PYTHON = str(FOLDER / "bin" / "python")


def missing() -> str:
    """Return why the tests cannot use PyPy here, or an empty string."""
    is_installed = (FOLDER / "test-ready").exists()
    return "" if is_installed else "not installed (make .venv/pypy/test-ready)"
