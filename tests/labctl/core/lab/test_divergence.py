"""Servers that hold different data at one zxid are reported, for as long as they do."""

import json
from collections.abc import Iterator

import pytest

from labctl.core.clients.tree import Tree, Znode, contradictions, differences
from labctl.core.execution.sandbox import Sandbox

# n2 and n3 lose their disks, and give n1's last zxid to another write.
DIVERGE = """up; do 'create /value old'; stop 1; wipe 2,3 --out-of-model; start 2 3;
    do 'create /value new'"""
FINDING = "n1 holds different data: after zxid 0x100000004,"


@pytest.fixture
def box(monkeypatch: pytest.MonkeyPatch) -> Iterator[Sandbox]:
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        yield new_box


def run(box: Sandbox, lines: str) -> str:
    """Run commands that must succeed; return the output of the last one."""
    for line in lines.split(";"):
        result = box.run(line.strip())
        assert result.code == 0, result
    return result.out


def diverged(box: Sandbox) -> object:
    return json.loads(run(box, "status --json"))["diverged"]


def test_log_status_and_why_report_a_mismatch(box: Sandbox) -> None:
    run(box, f"{DIVERGE}; start 1; do 'create /more 1'")
    assert diverged(box) == [{"node": 1, "zxid": "0x100000004"}]
    assert "labctl tree --diff 1 2\n" in run(box, "status")
    for line in ("status", "why", "why 1"):
        assert FINDING in run(box, line)
    assert "different data" not in run(box, "why 2")
    log = run(box, "logs 1").splitlines()
    (error,) = [line for line in log if " ERROR " in line]
    assert f"First digest mismatch on txn: …,{0x100000004}," in error
    assert FINDING in run(box, "restart 1; status")
    assert FINDING not in run(box, "wipe 1; start 1; why")
    assert diverged(box) == []
    assert "hold the same" in run(box, "tree --diff 1 3")


def test_mismatch_is_narrated_and_kept_in_the_recording(box: Sandbox) -> None:
    narration = run(box, f"{DIVERGE}; do 'create /more 1'; start 1")
    assert "its tree differs from the leader's" in narration
    assert FINDING in run(box, "down --yes; why --run latest")


def test_finding_ends_when_the_trees_agree_again(box: Sandbox) -> None:
    run(box, f"{DIVERGE}; start 1; do 'delete /value'; do 'create /more 1'")
    assert "First digest mismatch" in run(box, "logs 1")
    assert diverged(box) == []
    assert "different data" not in run(box, "why")


def test_tree_diff_finds_a_divergence_before_any_write_does(box: Sandbox) -> None:
    run(box, f"{DIVERGE}; start 1")
    assert "have diverged: they disagree about /value" in (
        box.run("tree --diff 1 3").out
    )
    assert json.loads(box.run("tree --diff 1 3 --json").out)["diverged"] == ["/value"]


def test_tree_diff_does_not_call_a_stale_follower_diverged(box: Sandbox) -> None:
    run(box, "up; do 'create /a 1' 'create /b 1'; hold 2->1 --from COMMIT")
    run(box, "do --node 2 'set /a 2' 'delete /b' 'create /c 1'")
    output = box.run("tree --diff 1 2").out
    assert "differ in 3" in output
    assert "n1 is behind" in output


def test_tree_diff_does_not_call_an_uncommitted_write_diverged(box: Sandbox) -> None:
    run(box, "up; do --client A --node 2 'create /a 1'; hold 2->*")
    box.run("do --client A 'set /a 2'")
    run(box, "kill 2; heal --all; do --node 3 'create /b 1'; partition 2 / rest")
    box.run("start 2")
    output = box.run("tree --diff 2 3").out
    assert "path n2 n3 /a '2' v1 '1' v0" in " ".join(output.split())
    assert "n2 has not joined the newer epoch" in output


def tree(zxids: tuple[int, int], mzxid: int | None, path: str = "/a") -> Tree:
    """Return a tree that was read between two zxids, with one znode or none."""
    znodes = {} if mzxid is None else {path: Znode(f"{zxids}", 0, 0, mzxid)}
    return Tree(1, zxids[1], znodes, first_zxid=zxids[0])


@pytest.mark.parametrize(
    ("first", "second", "contradict"),
    [
        (tree((5, 5), 5), tree((9, 9), 5), True),
        (tree((5, 5), 5), tree((9, 9), 6), False),  # written since
        (tree((5, 7), 3), tree((9, 9), 6), False),  # perhaps read before that write
        (tree((5, 5), None), tree((9, 9), 5), True),
        (tree((5, 5), None), tree((9, 9), 6), False),  # created since
        (tree((5, 5), 3), tree((5, 5), None), True),
        (tree((5, 5), 3), tree((5, 6), None), False),  # perhaps deleted since
        (tree((5, 5), 0, "/zookeeper/config"), tree((5, 5), None), False),
    ],
)
def test_only_what_no_lag_explains_is_a_contradiction(
    first: Tree, second: Tree, contradict: bool
) -> None:
    assert bool(contradictions(first, second)) is contradict
    assert bool(contradictions(second, first)) is contradict


def test_tree_that_was_cut_says_so_and_lacks_nothing(
    box: Sandbox, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("node.shell.glance.ZNODES_MAX", 3)
    assert "n1 has more znodes than the 3 that" in run(box, "up; tree --node 1")
    assert "more znodes" not in run(box, "tree /zookeeper --node 1")
    cut = Tree(2, 5, {}, is_complete=False)
    assert differences(tree((5, 5), 3), cut) == differences(cut, tree((5, 5), 3)) == {}
