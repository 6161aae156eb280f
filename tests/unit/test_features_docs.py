"""docs/features.md is made from tests/cases/features.txt, and names tests that exist.

`pytest tests/unit/test_features_docs.py --rewrite` writes both pages again.
"""

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.goldens import approve

TESTS = Path(__file__).parents[1]
DOCS = TESTS.parent / "docs"
ROWS = 198
STATUS = {
    "yes": ("supported", "支持"),
    "differs": ("differs", "有差别"),
    "no": ("not here", "没有"),
}
TITLE = ("# What ZooKeeper does, and what this node does", "# ZooKeeper 的功能与本节点")
INTRO = (
    "Every feature of ZooKeeper 3.9, whether our node has it, and the test that shows "
    "it. Detailed differences are in [DIVERGENCES.md](../node/DIVERGENCES.md), every "
    "key of `zoo.cfg` in [Settings](settings.md).",
    "ZooKeeper 3.9 的每一项功能、本节点是否具备，以及证明它的测试。细节差别见 "
    "[DIVERGENCES.md](../node/DIVERGENCES.md)，`zoo.cfg` 的每个键见"
    "[设置](settings.zh.md)。",
)
HEAD = ("| | feature | here | test |", "| | 功能 | 本节点 | 测试 |")


class Feature(NamedTuple):
    """One row: its number, its status, words in two languages, and a test."""

    number: str
    status: str
    what: tuple[str, str]
    test: str
    why: tuple[str, str]

    def file(self) -> Path:
        """Return the file of the test."""
        name = self.test.partition("::")[0]
        if name.endswith(".txt"):
            return TESTS / name
        folder, _, stem = name.rpartition("/")
        return TESTS / folder / f"test_{stem}.py"

    def here(self, language: int) -> str:
        """Return what this node does about it."""
        said = STATUS[self.status][language]
        return (
            said + (": ", "：")[language] + self.why[language] if self.why[0] else said
        )


def read_row(line: str) -> Feature:
    """Read one row."""
    head, english, chinese, test, *why = line.split(" | ")
    number, status = head.split()
    reasons = (why[0], why[1]) if why else ("", "")
    return Feature(number, status, (english, chinese), test, reasons)


@cache
def areas() -> dict[str, list[Feature]]:
    """Return all rows by their area, whose name is in two languages."""
    found: dict[str, list[Feature]] = {}
    for line in (TESTS / "cases/features.txt").read_text("utf-8").splitlines():
        if line.startswith("= "):
            found[line[2:]] = []
        elif line and not line.startswith("#"):
            found[next(reversed(found))].append(read_row(line))
    return found


def features() -> list[Feature]:
    return [feature for area in areas().values() for feature in area]


def page(language: int) -> Iterator[str]:
    """Yield the lines of the page; 0 is English, 1 is Chinese."""
    yield from (TITLE[language], "", INTRO[language])
    for area, rows in areas().items():
        yield from ("", f"## {area.split(' | ')[language]}", "")
        yield from (HEAD[language], "| --- | --- | --- | --- |")
        for row in rows:
            place = row.file().relative_to(TESTS.parent)
            test = f"[{row.test.split('::')[-1].split('/')[-1]}](../{place})"
            cells = (row.number, row.what[language], row.here(language), test)
            yield f"| {' | '.join(cells)} |"


@pytest.mark.parametrize(
    ("name", "language"), [("features.md", 0), ("features.zh.md", 1)]
)
def test_the_page_of_features_is_made_from_the_table(name: str, language: int) -> None:
    approve(DOCS / name, "\n".join(page(language)) + "\n")


def test_every_feature_has_its_row_in_order() -> None:
    assert [row.number for row in features()] == [
        f"F{n:03}" for n in range(1, ROWS + 1)
    ]


def test_what_differs_or_is_missing_has_a_reason_and_nothing_else() -> None:
    unreasoned = [r.number for r in features() if all(r.why) != (r.status != "yes")]
    assert not unreasoned


def test_every_row_names_a_test_that_exists() -> None:
    assert [row.number for row in features() if not exists(row)] == []


def exists(row: Feature) -> bool:
    """Return whether the test of a row is there; a scene is a file."""
    function = row.test.partition("::")[2]
    if not row.file().exists():
        return False
    text = row.file().read_text("utf-8")
    return not function or f"\ndef test_{function}(" in text
