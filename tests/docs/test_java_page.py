"""Runs the commands of the docs page about Apache ZooKeeper on real processes.

CI runs one language; `test_pages.py` checks that the other shows the same numbers.
"""

from pathlib import Path

import pytest

from tests.docs.excerpts import matches_real_run, with_wrong_numbers
from tests.docs.running import run_with_cli
from tests.support.messages import wording
from tools.harness.labs import Cli
from tools.harness.pages import JAVA_PAGES, commands, language

COLUMNS = "node state phase epoch zxid client admin impl".split()


@pytest.mark.parametrize("page", JAVA_PAGES)
def test_java_page_has_the_current_wording(page: str) -> None:
    """The transcripts are edited by hand: after a rewording, edit both pages."""
    lang = language(page)
    messages = {
        wording("verdict.yes", lang, have=3, voters=3, leader=2, epoch=1),
        *(wording(f"column.{name}", lang) for name in COLUMNS),
        wording("PhaseChanged.broadcast", lang),
        wording("java.cut", lang, one=1, other=2),
        wording("compare.answer", lang, place="11: ls /shop"),
        wording("label.python", lang),
        wording("label.java", lang),
    }
    lines = [line for command in commands(page) for line in command.shown]
    cells = {cell.strip("✓✗ ") for line in lines for cell in line.split("  ")}
    assert messages - cells == set()


@pytest.mark.full
@pytest.mark.long(in_full=["docs/guides/apache-zookeeper.md"])
@pytest.mark.interop
@pytest.mark.parametrize("page", JAVA_PAGES)
def test_java_page_transcripts_match_real_output(
    page: str, cli: Cli, tmp_path: Path
) -> None:
    for command, printed in run_with_cli(page, cli, tmp_path, "process"):
        assert matches_real_run(command.shown, printed), "\n".join(
            [command.line, *printed]
        )
        for lines in with_wrong_numbers(command.shown, real_run=True):
            assert not matches_real_run(lines, printed), lines
