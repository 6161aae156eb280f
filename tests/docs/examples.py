"""Finds the docs' example commands outside transcripts, and how each is tested.

A command is a line of an `sh` block, or inline code that begins with a program's name.
A labctl command runs in a simulated lab unless `examples.yaml` says otherwise.
"""

import re
import shlex
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import yaml

from tools.harness import pages

EXAMPLE_PLAN = yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text("utf-8"))
_DEVELOPER_GLOBS = (
    "CONTRIBUTING.md",
    "labctl/**/README.md",
    "node/README*.md",
    "tests/docs/README.md",
    "tests/released/README.md",
    "tools/**/README.md",
)
DEVELOPER_PAGES = [
    path.relative_to(pages.ROOT).as_posix()
    for pattern in _DEVELOPER_GLOBS
    for path in sorted(pages.ROOT.glob(pattern))
]
PAGES = [*pages.PAGES, *DEVELOPER_PAGES]

_CODE_BLOCK_PATTERN = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
_PROGRAM_ALTERNATIVES = "|".join(map(re.escape, EXAMPLE_PLAN["programs"]))
_WINDOWS_VARIABLE = r"set \w+=|\$env:\w+ \+?= "
_COMMAND_PATTERN = re.compile(
    rf"(\w+=\S+ )*({_PROGRAM_ALTERNATIVES}) \S|\.ci/run$|{_WINDOWS_VARIABLE}"
)


def blocks(page: str, language: str) -> list[str]:
    """Return the text of a page's fenced blocks in one language, such as `python`."""
    code_blocks = _CODE_BLOCK_PATTERN.findall(pages.read(page))
    return [text for name, text in code_blocks if name == language]


def block_languages(page: str) -> set[str]:
    return {name for name, _ in _CODE_BLOCK_PATTERN.findall(pages.read(page))}


def looks_like_a_command(text: str) -> bool:
    return _COMMAND_PATTERN.match(text.removeprefix("$ ")) is not None


def scripts(page: str) -> list[tuple[str, ...]]:
    """Return the lines of each `sh` block, then each inline command on its own."""
    found = [
        tuple(re.sub(r"\s+# .*", "", line).strip() for line in block.splitlines())
        for block in blocks(page, "sh")
    ]
    prose = _CODE_BLOCK_PATTERN.sub("", pages.read(page))
    spans = [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)]
    return found + [(span,) for span in spans if looks_like_a_command(span)]


# Each script once, with the first page that shows it.
PAGE_BY_SCRIPT = {script: page for page in reversed(PAGES) for script in scripts(page)}


def lookup(section: str, line: str) -> Any:
    """Return the value of the first pattern in a section that matches, or None."""
    for pattern, value in EXAMPLE_PLAN[section].items():
        if matches(line, pattern):
            return value
    return None


def matches(line: str, pattern: str) -> bool:
    """Return whether a line matches a pattern whose only wildcard is `*`."""
    return fnmatchcase(line, pattern.replace("[", "[[]"))


def group_of(line: str) -> str:
    """Return the test group of a command: a `groups` key, `simulated`, or ""."""
    for group, patterns in EXAMPLE_PLAN["groups"].items():
        if any(matches(line, pattern) for pattern in patterns):
            return group
    return "simulated" if line.startswith("labctl ") else ""


def scripts_of(group: str) -> list[tuple[str, ...]]:
    """Return a test group's scripts; a block's last line determines its group."""
    found = sorted(script for script in PAGE_BY_SCRIPT if group_of(script[-1]) == group)
    assert found, f"no page shows a command of the group {group}"
    return found


def documented_lines(group: str) -> list[str]:
    """Return the lines that the test of this group must run."""
    return [line for script in scripts_of(group) for line in script]


def documented_command(group: str) -> list[str]:
    """Return the words of a group's only command."""
    (line,) = documented_lines(group)
    return words(line)


def words(line: str, **values: object) -> list[str]:
    """Split a command line, and fill in its upper-case placeholders."""
    placeholders = EXAMPLE_PLAN["placeholders"] | values
    names = "|".join(map(re.escape, sorted(placeholders, key=len, reverse=True)))
    placeholder_pattern = re.compile(rf"(?<![\w-])({names})(?![\w-])")
    return [
        placeholder_pattern.sub(lambda name: str(placeholders[name[0]]), word)
        for word in shlex.split(line)
    ]
