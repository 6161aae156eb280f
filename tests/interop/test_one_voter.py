"""Single-voter ensembles with a mixture of Java and Python servers."""

from collections.abc import Callable, Sequence
from pathlib import Path

import pytest

from tests.e2e import one_voter
from tools.harness.ensemble import Launcher, ours
from tools.harness.java import java

pytestmark = [pytest.mark.interop, pytest.mark.slow]

SCENARIOS = (
    one_voter.check_observers_are_served,
    one_voter.grow_from_one,
    one_voter.shrink_to_one,
)


@pytest.mark.full(in_system=["ours *"])
@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.__name__)
@pytest.mark.parametrize(
    "kinds", [(java, ours, ours), (ours, java, java)], ids=["Java votes", "ours votes"]
)
def test_single_voter_ensemble_behaves_as_in_java(
    scenario: Callable[[Path, Sequence[Launcher]], None],
    kinds: Sequence[Launcher],
    tmp_path: Path,
) -> None:
    scenario(tmp_path, kinds)
