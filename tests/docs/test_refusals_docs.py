"""docs/reference/startup-errors.md is generated from the cases run on both servers.

`pytest tests/docs/test_refusals_docs.py --rewrite` writes them again.
"""

import re
from pathlib import Path

import pytest

from tests.interop.refusals import (
    CONFIG_CASES,
    DATA_CASES,
    INTACT_START_OUTCOME,
    RefusalCase,
)
from tests.support.goldens import assert_matches_golden

REFERENCE_DIR = Path(__file__).parents[2] / "docs" / "reference"
TABLE_PATTERN = re.compile(r"^\| \S.* \| Java \| .*\n(?:\|.*\n)+", re.MULTILINE)
HERE = ("here", "本服务器")
START_OUTCOMES = {
    INTACT_START_OUTCOME[1]: ("starts", "启动"),
    "0": ("starts, empty", "启动，数据为空"),
    "": ("starts without it", "丢弃该部分后启动"),
}
NO_MESSAGE_TEXT = ("no message", "没有说明")


def outcome_cell(start: tuple[int, str], language: int) -> str:
    """Format an exit code and message as a table cell."""
    code, output = start
    if code == 0:
        return START_OUTCOMES.get(output, START_OUTCOMES[""])[language]
    cell = NO_MESSAGE_TEXT[language] if output == "null" else f"`{output}`"
    return f"{code}: {cell}"


def table(title: str, rows: tuple[RefusalCase, ...], language: int) -> str:
    """Return a table of the cases in which the exit codes differ."""
    lines = [f"| {title} | Java | {HERE[language]} |", "| --- | --- | --- |"]
    for row in rows:
        if row.java[0] == row.ours[0]:
            continue
        cause = (row.cause, row.chinese)[language]
        java, ours = outcome_cell(row.java, language), outcome_cell(row.ours, language)
        lines.append(f"| {cause} | {java} | {ours} |")
    return "\n".join(lines) + "\n"


@pytest.mark.parametrize(
    ("name", "language", "titles"),
    [
        ("startup-errors.md", 0, ("in `zoo.cfg`", "in the data folder")),
        ("startup-errors.zh.md", 1, ("`zoo.cfg` 里", "数据目录里")),
    ],
)
def test_startup_errors_page_matches_the_test_cases(
    name: str, language: int, titles: tuple[str, str]
) -> None:
    path = REFERENCE_DIR / name
    tables = [
        table(title, rows, language)
        for title, rows in zip(titles, (CONFIG_CASES, DATA_CASES), strict=True)
    ]
    text = path.read_text(encoding="utf-8")
    assert len(TABLE_PATTERN.findall(text)) == len(tables)
    assert_matches_golden(path, TABLE_PATTERN.sub(lambda _: tables.pop(0), text))
