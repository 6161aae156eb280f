"""docs/reference/compatibility.md is generated from tests/docs/features.txt.

`pytest tests/docs/test_features_docs.py --rewrite` writes both pages again.
"""

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.goldens import assert_matches_golden

TESTS_DIR = Path(__file__).parents[1]
DOCS = TESTS_DIR.parent / "docs" / "reference"
SECTIONS = {
    "no": ("## Missing", "## 不支持的功能"),
    "differs": ("## Different", "## 有差别的功能"),
}
TITLE = (
    "# Compatibility with ZooKeeper\n\n*[简体中文](compatibility.zh.md)*",
    "# 与 ZooKeeper 的兼容性\n\n*[English](compatibility.md)*",
)
INTRO = (
    "Our server has the features of ZooKeeper 3.9, except as listed here. It uses the "
    "same protocols and files, so it can join an ensemble of Java servers. kazoo, the "
    "Java and C clients, `zkCli.sh` and `zkServer.sh status` work unmodified.\n\n"
    "[DIVERGENCES.md](../../node/DIVERGENCES.md) has the smaller differences, and "
    "[Settings](settings.md) every key of `zoo.cfg`. "
    "[An index](../../tests/docs/features.txt) lists every feature with its tests.",
    "除本页所列之外，本服务器具备 ZooKeeper 3.9 的各项功能。两者的协议和文件格式相同，"
    "所以它可以加入 Java 服务器组成的集群。kazoo、Java 和 C 客户端以及 `zkCli.sh` "
    "和 `zkServer.sh status` 都无需修改即可使用。\n\n"
    "细节差别见 [DIVERGENCES.md](../../node/DIVERGENCES.md)，`zoo.cfg` 的每个键见"
    "[设置](settings.zh.md)，全部功能及其测试见[索引](../../tests/docs/features.txt)。",
)
TABLE_HEADERS = ("| feature | here |", "| 功能 | 本服务器 |")
UNTESTED_TITLE = ("## Not tested", "## 未经测试的部分")


class Feature(NamedTuple):
    """One feature table row: number, status, bilingual description, and tests."""

    number: str
    status: str
    what: tuple[str, str]
    tests: tuple[str, ...]
    why: tuple[str, str]
    untested_reason: tuple[str, str] = ("", "")


def file_of(test: str) -> Path:
    """Return the file of a test or a scenario."""
    name = test.partition("::")[0]
    if name.endswith(".txt"):
        return TESTS_DIR / name
    folder, _, stem = name.rpartition("/")
    return TESTS_DIR / folder / f"test_{stem}.py"


def read_row(line: str) -> Feature:
    """Parse one row of the feature table."""
    head, english, chinese, cited_tests, *reason = line.split(" | ")
    number, status = head.split()
    assert status in ("yes", "minor", *SECTIONS), line
    tests = () if cited_tests == "-" else tuple(cited_tests.split())
    reasons = (reason[0], reason[1]) if reason else ("", "")
    return Feature(number, status, (english, chinese), tests, reasons)


@cache
def features() -> list[Feature]:
    """Return all rows of the feature table."""
    rows: list[Feature] = []
    for line in (TESTS_DIR / "docs/features.txt").read_text("utf-8").splitlines():
        if line.startswith("untested | "):
            _, english, chinese = line.split(" | ")
            rows[-1] = rows[-1]._replace(untested_reason=(english, chinese))
        elif line and not line.startswith(("#", "= ")):
            rows.append(read_row(line))
    return rows


def page(language: int) -> Iterator[str]:
    """Yield the lines of the page; 0 is English, 1 is Chinese."""
    yield from (TITLE[language], "", INTRO[language])
    for status, title in SECTIONS.items():
        yield from ("", title[language], "", TABLE_HEADERS[language], "| --- | --- |")
        for row in features():
            if row.status == status:
                yield f"| {row.what[language]} | {row.why[language]} |"
    yield from ("", UNTESTED_TITLE[language], "")
    for row in features():
        if row.untested_reason[language]:
            yield f"- {row.untested_reason[language]}"


@pytest.mark.parametrize(
    ("name", "language"), [("compatibility.md", 0), ("compatibility.zh.md", 1)]
)
def test_compatibility_page_matches_the_feature_table(name: str, language: int) -> None:
    assert_matches_golden(DOCS / name, "\n".join(page(language)) + "\n")


def test_implemented_feature_cites_a_test_or_is_listed_as_untested() -> None:
    implemented = [row for row in features() if row.status != "no"]
    without_tests = [row for row in implemented if not row.tests]
    assert [row.number for row in without_tests if not all(row.untested_reason)] == []


def test_only_differing_or_missing_features_have_a_reason() -> None:
    unexplained_rows = [
        r.number for r in features() if all(r.why) != (r.status != "yes")
    ]
    assert not unexplained_rows


def test_every_cited_test_exists() -> None:
    cited_tests = {test for row in features() for test in row.tests}
    assert [test for test in sorted(cited_tests) if not exists(test)] == []


def exists(test: str) -> bool:
    """Return whether a cited test or scenario file exists."""
    function = test.partition("::")[2]
    if not file_of(test).exists():
        return False
    text = file_of(test).read_text("utf-8")
    return not function or f"\ndef test_{function}(" in text
