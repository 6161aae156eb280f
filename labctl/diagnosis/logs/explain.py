"""Explain each log line, tracking every node's state to give the causes."""

from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs.causes import Basis, LogVerdict
from labctl.diagnosis.logs.connections import failures
from labctl.diagnosis.logs.entry import STATES, SYNC_MODES, LogEntry, WriterId
from labctl.diagnosis.logs.failure import plain_address
from labctl.diagnosis.logs.layout import LogLine
from labctl.diagnosis.logs.templates import recognise
from labctl.diagnosis.logs.verdicts import LogJudge, leader_loss_kind

_START_KEYS = ("begins", "reads-config")
_RUNNING_KEYS = (
    "ending goodbye goodbye.sid lost-after fsync session expires closes".split()
)
_QUOTED_CHARS_MAX = 300
# Causes that say more than "cannot connect".
_SPECIFIC_CAUSES = ("chroot", "tls", "sasl", "java", "open-files", "no-memory")
_PAUSE_EFFECT_MS = 5000  # from the end of a pause to the pause's effect
_LIFECYCLE_KEYS = frozenset({*_START_KEYS, *_RUNNING_KEYS})
_STATE_CHANGING_KEYS = _LIFECYCLE_KEYS.union(
    STATES,
    SYNC_MODES,
    "election vote lost retry no-leader jvm.pause gave-up connected newleader".split(),
)
_NO_ZXID = "0x8000000000000000"  # what an observer proposes


class LoggedVote(NamedTuple):
    """A vote parsed from a log; its fields are in vote comparison order."""

    epoch: int
    zxid: int
    leader: int


class _ElectionCause(NamedTuple):
    """The reason for a node's next election."""

    text: Text
    is_start: bool = False
    is_refusal: bool = False  # the leader refused the connection


_UNKNOWN_CAUSE = _ElectionCause(Text("logwhy.unsaid"))


class _NodeState:
    """One node's state, as far as its log has been read."""

    def __init__(self) -> None:
        self.state = ""
        self.start_logged = False
        self.cause = _ElectionCause(Text("logwhy.start"), is_start=True)
        self.votes: set[LoggedVote] = set()
        self.leader: int | None = None
        self.established_leaders: set[int] = set()  # they vote as LEADING
        self.paused_at_ms: float | None = None
        self.zxid = ""  # the end of the node's history, if the log shows that
        self.reached_leader = False  # since its last change of state
        self.round = 0


def explain_log(entries: list[LogEntry]) -> list[LogEntry]:
    """Annotate every entry with its meaning, cause and verdict; return the entries."""
    for entry in entries:
        if recognized := recognise(entry.line):
            entry.key, entry.params = recognized
            if entry.key == "cl.dials" and "server" in entry.params:
                entry.params = {"server": plain_address(entry.params["server"])}
    judge = LogJudge(entries)
    nodes: dict[WriterId, _NodeState] = defaultdict(_NodeState)
    for index, entry in enumerate(entries):
        if entry.key in _STATE_CHANGING_KEYS:
            entry.why = _advance_node(nodes[entry.writer], entry)
        elif entry.key == "plan":
            nodes[int(entry.params["sid"]), ""].zxid = entry.params["peer"]
        entry.verdict = judge.judge(index)
    for index, failure in failures(entries).items():
        entry = entries[index]
        if not entry.key.startswith("cl.") or entry.key == "cl.suspended":
            entry.key = "cl.unconnected"
            entry.params = {"text": entry.line.message[:_QUOTED_CHARS_MAX]}
        if not entry.cause.startswith(_SPECIFIC_CAUSES):
            detail = failure.what if failure else Text("read.unconnected")
            entry.verdict = LogVerdict("act", detail, Basis.CLIENT)
            entry.failure = failure
    return entries


def _advance_node(node: _NodeState, entry: LogEntry) -> Text | None:
    """Update the node's state from a line; return the cause of any transition."""
    key, params = entry.key, entry.params
    if key in _LIFECYCLE_KEYS:
        _track_lifecycle(node, key)
    elif key == "election":
        node.zxid = params["zxid"] if params["zxid"] != _NO_ZXID else ""
    elif key == "vote":
        _record_vote(node, entry.node, params)
    elif key in ("lost", "retry", "no-leader"):
        loss = _loss_reason(node, entry.line, key)
        node.cause = _ElectionCause(
            Text(f"logwhy.{loss}"), is_refusal=loss == "refused"
        )
    elif key == "jvm.pause":
        node.paused_at_ms = entry.line.at_ms
    elif key == "gave-up":
        reason = _step_down_reason(entry.line, params["reason"])
        node.cause = _ElectionCause(reason) if reason else node.cause
    elif key in ("connected", "newleader"):
        node.reached_leader = True
    elif key in SYNC_MODES:
        node.reached_leader = True
        return _sync_reason(key, node.zxid, params.get("zxid", "?"))
    elif key in STATES:
        node.state = key
        node.reached_leader = False
        if key == "looking":
            node.established_leaders = set()
            node.leader = None
            cause = node.cause
            node.cause = _UNKNOWN_CAUSE
            entry.follows_start = cause.is_start
            return cause.text
        if key == "observing":
            return Text("logwhy.observer")
        return _election_reason(node, entry.node if key == "leading" else node.leader)
    return None


def _track_lifecycle(node: _NodeState, key: str) -> None:
    """Handle a process start, or evidence of a run before this log began."""
    if key in _START_KEYS:
        node.start_logged = True
        if node.state:
            node.state = ""
            node.cause = _ElectionCause(Text("logwhy.restart"), is_start=True)
            node.votes = set()
            node.round = 0
    elif not node.state and not node.start_logged:
        node.cause = _UNKNOWN_CAUSE  # the server was already running


def _loss_reason(node: _NodeState, line: LogLine, key: str) -> str:
    cause = leader_loss_kind(line, key)
    if cause in ("eof", "reset") and _follows_pause(node.paused_at_ms, line.at_ms):
        return "own-pause"
    was_refused = not node.reached_leader and node.cause.is_refusal
    if cause == "reset" and was_refused:
        return "refused"  # the end of trying in vain
    return cause


def _sync_reason(key: str, own_zxid: str, last: str) -> Text:
    if not own_zxid:
        return Text(f"logwhy.{key}.bare")
    if key == "diff" and own_zxid == last:
        return Text("logwhy.same", {"mine": own_zxid})
    return Text(f"logwhy.{key}", {"mine": own_zxid})


def _follows_pause(paused_at_ms: float | None, now_ms: float | None) -> bool:
    if paused_at_ms is None or now_ms is None:
        return False
    return 0 <= now_ms - paused_at_ms <= _PAUSE_EFFECT_MS


def _record_vote(
    node: _NodeState, own_sid: int | None, params: Mapping[str, str]
) -> None:
    sid = int(params["sid"])
    leader = int(params["leader"])
    zxid = int(params["zxid"], 16)
    round_ = int(params["round"], 16)
    if params["state"] == "LEADING" and sid == leader != own_sid:
        node.established_leaders = {leader}
        node.leader = leader
    elif params["state"] == "LOOKING" and leader >= 0 and zxid < 1 << 63:
        if round_ > node.round:  # votes of older rounds are void
            node.votes = set()
            node.round = round_
        if round_ == node.round:
            node.votes.add(LoggedVote(int(params["epoch"], 16), zxid, leader))
            node.leader = max(node.votes).leader


def _election_reason(node: _NodeState, leader: int | None) -> Text:
    params: dict[str, object] = {"leader": leader}
    if leader in node.established_leaders:
        return Text("logwhy.joined", params)
    best = max((vote for vote in node.votes if vote.leader == leader), default=None)
    others = [vote for vote in node.votes if vote.leader != leader]
    if best is None:
        return Text("logwhy.unsaid")
    if not others:
        return Text("logwhy.only", params)
    other = max(others)
    params["other"] = other.leader
    if best.epoch != other.epoch:
        params |= {"a": f"{best.epoch:x}", "b": f"{other.epoch:x}"}
        return Text("logwhy.newer-epoch", params)
    if best.zxid != other.zxid:
        params |= {"a": f"{best.zxid:x}", "b": f"{other.zxid:x}"}
        return Text("logwhy.newer-zxid", params)
    return Text("logwhy.higher-id", params)


def _step_down_reason(line: LogLine, reason: str) -> Text | None:
    """Return why a leader stepped down; 3.5 logs it in the exception below."""
    trace = " ".join((reason, *line.more))
    if "Not sufficient followers" in trace:
        sids = trace.partition("sids:")[2].split("]")[0].strip(" [")
        return Text("logwhy.no-quorum", {"sids": sids})
    return Text("logwhy.stepped-down", {"reason": reason}) if reason != "?" else None
