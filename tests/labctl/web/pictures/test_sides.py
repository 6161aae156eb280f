"""The picture says which side can commit; a write through each is the judge."""

import random

import pytest

from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.timeline import start_state
from labctl.web.pictures.entries import Entries


def last_sides(box, voters, observers=()):
    recording = Recording("default", box.records(), voters, observers)
    entries = Entries(start_state(recording))
    for record in recording.records:
        entries.add(record)
    return entries.frames.scene["sides"]


@pytest.mark.system(in_quick=["0"])
@pytest.mark.parametrize("seed", range(6))
def test_only_a_side_that_is_shown_as_a_majority_takes_a_write(seed):
    rng = random.Random(seed)
    first, *sids = rng.sample(range(1, 7), 6)
    split = rng.randrange(4)
    groups = sorted([sorted([first, *sids[:split]]), sorted(sids[split:])])
    with Sandbox(seed) as box:
        box.run("up --nodes 5 --observers 1")
        box.run(["partition", " / ".join(",".join(map(str, g)) for g in groups)])
        if seed % 2:
            box.run(f"kill {sids[-1]}")
        sides = last_sides(box, (1, 2, 3, 4, 5), (6,))
        assert [side["nodes"] for side in sides] == groups
        for side in sides:
            sid = next(sid for sid in side["nodes"] if sid != sids[-1])
            is_written = box.run(f'do --node {sid} "create /n{sid} 1"').code == 0
            assert is_written == side["quorum"] == (side["have"] >= 3)


@pytest.mark.system
def test_cuts_make_sides_only_once_no_link_is_left():
    with Sandbox() as box:
        for line in ("up", "cut 1-2", "cut 1->3"):
            box.run(line)
            assert last_sides(box, (1, 2, 3)) == []
        box.run("cut 3->1")
        assert [side["nodes"] for side in last_sides(box, (1, 2, 3))] == [[1], [2, 3]]
        assert last_sides(box, (1, 2, 3))[1]["whole"]
        box.run("cut 2->3")
        assert not last_sides(box, (1, 2, 3))[1]["whole"]
