"""What the lab's promises and waits mean: each check makes it happen, and looks."""

import json
import math
from itertools import combinations

from tests.labctl.core.forecasts.sentences import find, nodes_in

CHECKS = {}  # by catalog key
_TICKS_S = 4  # timeouts are checked once in a tick, and the last PING may be a tick old
_BACKOFF_S = 65
_HANDSHAKE_S = 10


def check(*keys):
    return lambda judge: CHECKS.update(dict.fromkeys(keys, judge)) or judge


def _serves_without(lab, victims):
    with lab.trial():
        lab.run("kill " + ",".join(map(str, victims)))
        return lab.write()


def _epochs(lab):
    return {n["id"]: n["epoch"] for n in lab.status()["nodes"] if n["serving"]}


@check("short.spare")
def survives_any_failure(lab, said):
    voters = sorted(lab.nodes(up=True, role="participant"))
    for victims in combinations(voters, int(said["spare"])):
        assert _serves_without(lab, victims), f"the failure of {victims} stops it"


@check("short.spare.none")
def survives_no_failure(lab, _said):
    """A voter that does not serve has failed already."""
    for sid in sorted(lab.nodes(serving=True, role="participant")):
        assert not _serves_without(lab, [sid]), f"it survives the failure of {sid}"


@check("short.spare.cut-off")
def leader_needs_every_follower(lab, _said):
    leader = lab.status()["leader"]
    epoch = _epochs(lab)[leader]
    for sid in sorted(lab.nodes(state="FOLLOWING", serving=True)):
        with lab.trial():
            lab.run(f"kill {sid}")
            is_unaffected = lab.write(leader) and _epochs(lab)[leader] == epoch
            assert not is_unaffected, f"{leader} leads on without {sid}"


@check("verdict.yes")
def write_commits(lab, said):
    """Unless the lab has said that it outlasts a new client's handshake."""
    if find("waiting.SlowHandshakes", said.string):
        session_commits_too_late(lab, said)
        return
    if lab.write(_node_for_write(lab, lab.status()["leader"], said.string)):
        return
    delay = find("waiting.BriefDelay", said.string)
    assert delay, "the write has failed"
    assert float(delay["seconds"]) >= _HANDSHAKE_S, "the write has failed"


def _node_for_write(lab, leader, output):
    """A leader with a full disk exits, and its successor takes the write."""
    uncounted = find("waiting.Uncounted", output)
    if uncounted and leader in nodes_in(uncounted["servers"]):
        return min(lab.nodes(serving=True) - nodes_in(uncounted["servers"]))
    return leader


@check("waiting.SlowHandshakes")
def session_commits_too_late(lab, _said):
    """The write that opens the session commits, but its client has been sent away."""
    before = lab.status()
    assert not lab.write(before["leader"])
    zxids = [
        max(int(node["zxid"], 16) for node in status["nodes"] if node["serving"])
        for status in (before, lab.status())
    ]
    assert zxids[0] < zxids[1], "nothing has committed"


@check("waiting.SlowCommits")
def write_is_that_slow(lab, said):
    if find("waiting.SlowHandshakes", said.string):
        session_commits_too_late(lab, said)
        return
    sid = _node_for_write(lab, int(said["leader"]), said.string)
    code, output = lab.run(f"do --json --node {sid} 'create -s /s'")
    assert code == 0
    assert json.loads(output)["answers"][0]["took_ms"] >= 990 * float(said["seconds"])


@check(
    "verdict.stalled",
    "waiting.HeldWrites",
    "waiting.SlowWrites",
    "waiting.LostWrites",
    "waiting.FullDisks",
    "waiting.Abstentions",
)
def write_hangs(lab, _said):
    """It commits only after the servers have regrouped."""
    before = _epochs(lab)
    for sid in sorted(before.keys() - lab.nodes(state="STANDALONE"))[:1]:
        assert not lab.write(sid) or _epochs(lab).items() - before.items()


def _left_ms(lab, ending):
    """Return 0 for a fault that has ended in the last moments of the command."""
    faults = {fault["id"]: fault["left_ms"] for fault in lab.status()["faults"]}
    return faults.get(ending.split()[0], 0)


def _wait_out(lab, ending, within_s=math.inf):
    """Let a fault end by itself, and the servers regroup."""
    left_ms = _left_ms(lab, ending)
    assert left_ms <= within_s * 1000, f"{ending} is not about to end"
    assert lab.run(f"wait {left_ms + 1000}ms")[0] == 0
    assert _left_ms(lab, ending) == 0
    lab.run(f"wait {_BACKOFF_S}s")


@check("short.spare.timed")
def voter_returns(lab, said):
    def usable():
        uncounted = find("waiting.Uncounted", lab.describe())
        left_out = nodes_in(uncounted["servers"]) if uncounted else set()
        return lab.nodes(serving=True) - left_out

    if _left_ms(lab, said["ending"]) == 0:
        return
    before, paused = usable(), lab.nodes(state="PAUSED")
    _wait_out(lab, said["ending"])
    assert usable() - before or paused - lab.nodes(state="PAUSED"), "nobody is back"


@check("waiting.BriefDelay")
def writes_get_faster(lab, said):
    seconds = float(said["seconds"])
    _wait_out(lab, said["ending"], 2 * seconds + 1)
    if slow := find("waiting.SlowCommits", lab.describe()):
        assert float(slow["seconds"]) < seconds
        return
    code, output = lab.run("do --json 'create -s /s'")
    assert code == 0
    assert json.loads(output)["answers"][0]["took_ms"] < 1000 * seconds


@check("verdict.stalled.brief")
def write_waits(lab, said):
    stall = find("waiting.BriefStall", said.string)
    assert stall
    assert not lab.status()["can_commit"] or _left_ms(lab, stall["ending"]) == 0


@check("waiting.BriefStall")
def stall_passes(lab, said):
    """Unless another fault lasts, writes then commit."""
    _wait_out(lab, said["ending"], float(said["limit"]) + _TICKS_S)
    status = lab.status()
    voters = lab.nodes(role="participant")
    has_majority = 2 * len(voters & lab.nodes(up=True)) > len(voters)
    if has_majority and not status["faults"] and not lab.is_edited:
        assert lab.write()


@check("waiting.reconfig")
def write_needs_both_majorities(lab, said):
    running = lab.nodes(up=True) - lab.nodes(state="PAUSED")
    lists = nodes_in(said["voters"]), nodes_in(said["proposed"])
    if any(2 * len(voters & running) <= len(voters) for voters in lists):
        for sid in lab.nodes(state="LEADING"):
            assert not lab.write(sid)
        assert not find("waiting.Unexplained", said.string)


@check("waiting.Standalone", "waiting.SecondEnsemble")
def write_stays_apart(lab, said):
    apart = nodes_in(said["servers"])
    lab.run("heal --all")  # so that no fault keeps the write from anybody
    assert lab.run(f"do --node {min(apart)} 'create /apart{min(apart)}'")[0] in (0, 1)
    for sid in lab.nodes(serving=True) - apart:
        assert f"apart{min(apart)}" not in lab.run(f"tree --node {sid}")[1]


@check("verdict.split-brain")
def each_leader_commits(lab, said):
    """No repair can keep both sides' writes, so these are not remembered."""
    for sid in sorted(nodes_in(said["leaders"])):
        code, _ = lab.run(f"do --node {sid} --session-timeout 40s 'create -s /side'")
        assert code == 0


@check("waiting.SilentLeader", "waiting.SilentLeader.one")
def followers_give_up(lab, said):
    _expect_new_roles(lab, nodes_in(said["followers"]), float(said["limit"]))


@check("waiting.SilentFollowers", "waiting.SilentFollowers.one")
def leader_steps_down(lab, said):
    _expect_new_roles(lab, {int(said["leader"])}, float(said["limit"]))


def _expect_new_roles(lab, sids, limit_s):
    before = _epochs(lab)
    assert lab.run(f"wait {limit_s + _TICKS_S:g}s")[0] == 0
    assert not sids & {sid for sid, _ in before.items() & _epochs(lab).items()}


@check("outcome.same")
def leader_stays(lab, said):
    lab.run("wait 2s")
    assert int(said["new"]) in lab.nodes(state="LEADING", serving=True)


@check("waiting.Backoff")
def join_after_the_backoff(lab, said):
    lab.run(f"wait {_BACKOFF_S}s")
    assert nodes_in(said["servers"]) <= lab.nodes(serving=True), "still out"


@check("why.repair.wait")
def election_ends(lab, _said):
    lab.run(f"wait quorum --timeout {_BACKOFF_S}s")
    assert lab.write()


@check("waiting.Looping")
def loop_goes_on(lab, said):
    lab.run("wait 2s")
    assert int(said["witness"]) not in lab.nodes(serving=True)


@check("waiting.Unconfirmed")
def server_stays_out(lab, said):
    """It joins only after a fault has ended, or the others have regrouped."""
    before, faults = _epochs(lab), len(lab.status()["faults"])
    lab.run(f"wait {_BACKOFF_S}s")
    is_same = before.items() <= _epochs(lab).items()
    if is_same and len(lab.status()["faults"]) == faults:
        assert nodes_in(said["servers"]).isdisjoint(lab.nodes(serving=True))
