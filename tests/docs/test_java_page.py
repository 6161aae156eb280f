"""Runs the commands of the docs page about Apache ZooKeeper on real processes.

CI runs one language; `test_pages.py` checks that the other shows the same numbers.
"""

from pathlib import Path

import pytest

from tests.docs.excerpts import matches_real_run, with_wrong_numbers
from tests.docs.running import run_with_cli
from tools.harness.labs import Cli
from tools.harness.pages import JAVA_PAGES


@pytest.mark.full(in_system=["docs/guides/apache-zookeeper.md"])
@pytest.mark.long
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
