"""Selects the names that a release's manual shows; only those are promised."""

import re
from collections.abc import Iterable
from pathlib import Path

_WORD = re.compile(r"[\w-]+")
_MEMBER = re.compile(r"(?:[Ll]ab\.|`)(\w+)(?=[(`\s,)])")
_PYTHON_PAGES = ("docs/reference/python-api.md", "docs/guides/testing.md")


def documented(names: Iterable[str], root: Path) -> set[str]:
    """Return those lines of `surface.txt` that the manual in this tree shows."""
    manual = _text(root, "README.md", "CONTRIBUTING.md", "docs/**/*.md")
    words = set(_WORD.findall(manual))
    members = set(_MEMBER.findall(_text(root, *_PYTHON_PAGES))) | {"__init__"}

    def is_shown(name: str) -> bool:
        kind, _, rest = name.partition(" ")
        if kind == "make":
            return rest in re.findall(r"\bmake ([\w-]+)", manual)
        if kind == "testing":  # a member, perhaps with one of its parameters
            return rest.split()[0].removeprefix("ZooKeeperLab.") in members
        return kind in ("exit", "word") or _WORD.findall(rest)[-1] in words

    return set(filter(is_shown, names))


def _text(root: Path, *patterns: str) -> str:
    pages = (page for pattern in patterns for page in root.glob(pattern))
    return "\n".join(page.read_text(encoding="utf-8") for page in pages)
