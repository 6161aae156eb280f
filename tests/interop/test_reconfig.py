"""Dynamic reconfiguration of a mixed Java and Python ensemble."""

from pathlib import Path

import pytest

from tests.e2e.reconfiguring import grow_and_shrink, three_of_five_ensemble
from tools.harness.ensemble import Launcher, ours
from tools.harness.java import java

pytestmark = [pytest.mark.interop, pytest.mark.slow]

LAYOUTS: dict[str, list[Launcher]] = {
    "Java leads, ours joins": [java, ours, java, ours, ours],
    "ours leads, one of Java joins": [ours, ours, ours, java, ours],
    "ours joins three of Java": [java, java, java, ours, ours],
}


@pytest.mark.full(in_system=["Java leads, ours joins"])
@pytest.mark.parametrize("kinds", LAYOUTS.values(), ids=LAYOUTS.keys())
def test_a_mixed_ensemble_grows_and_shrinks(
    kinds: list[Launcher], tmp_path: Path
) -> None:
    with three_of_five_ensemble(tmp_path, kinds) as servers:
        grow_and_shrink(servers)
