"""The course was written on processes, and reads the same in a simulated lab."""

from pathlib import Path

import pytest

from tests.e2e.labs import Cli
from tests.e2e.test_pages import ENGLISH, tell
from tests.goldens import REWRITE


@pytest.mark.stories
@pytest.mark.timeout(300)
@pytest.mark.parametrize("page", [p for p in ENGLISH if "course/02" <= p < "course/07"])
def test_a_chapter(page: str, cli: Cli, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.delenv(REWRITE, raising=False)
    cli.environment["LABCTL_RUNTIME"] = "sim"
    tell(page, cli, tmp_path, "sim")
