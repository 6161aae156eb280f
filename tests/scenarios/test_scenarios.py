"""Runs every scenario file, and compares the output exactly."""

from pathlib import Path

import pytest

from tests.goldens import approve
from tests.scenarios.player import rewrite

SCENES = sorted(Path(__file__).parent.glob("*.txt"))


@pytest.mark.parametrize("path", SCENES, ids=lambda path: path.stem)
def test_state_machines_produce_the_scripted_output(path: Path) -> None:
    approve(path, rewrite(path.read_text(encoding="utf-8")))


def test_there_are_at_least_60_scenarios() -> None:
    assert len(SCENES) >= 60
