"""A DIFF whose zxids are not consecutive is drawn as the learner's files have it."""

import pytest

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.log_comparison import count
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.entries import Entries
from node.storage.recovery import recover
from tests.labctl.web.pictures.server_probe import ReadOnlyFolder

pytestmark = pytest.mark.slow

BUG = "--bug hole-in-window"
# A single letter creates that znode. Then n4 starts, and lacks the last field's znodes.
RUNS = {
    "hole-first": (BUG, "a, kill 4 5, b, start 5, kill leader, c", "b"),
    "hole-inside": (BUG, "a, kill 4, b, kill 5, c, start 5, kill leader, d", "c"),
    "three-epochs": ("", "a, kill 4, b, restart leader, c, restart leader, d", ""),
}


def labels(blocks):
    return [block["label"] for block in blocks]


@pytest.mark.full(in_system=["hole-inside", "three-epochs"])
@pytest.mark.parametrize("name", RUNS)
def test_learner_is_drawn_with_the_writes_on_its_disk(name):
    options, moves, skipped = RUNS[name]
    with Sandbox(1) as box:
        for move in (f"up --nodes 5 {options}", *moves.split(", "), "start 4"):
            box.run(f"do 'create /{move}'" if len(move) == 1 else move, mute=True)
        entries = Entries(initial_state((1, 2, 3, 4, 5), ()))
        timeline = [entries.add(record) for record in box.records()]
        folder = ReadOnlyFolder(box.folder / "n4/data/version-2")
        znodes = recover(folder, folder).tree.nodes
    on_disk = [letter for letter in "abcd" if f"/{letter}" in znodes]
    scene = entries.frames.scene
    assert labels(scene["blocks"][4]) == on_disk
    # Each write comes with the opening and the closing of its session.
    assert count(entries.state.peers[4].log.logged) == 3 * len(on_disk)
    messages = [message for entry in timeline for message in entry.get("messages", ())]
    diffs = [message for message in messages if message.get("kind") == "DIFF"]
    assert ["a", *labels(diffs[-1]["blocks"])] == on_disk
    missing = scene["alarm"]["missing"] if scene["alarm"] else []
    assert labels(missing) == list(skipped)
