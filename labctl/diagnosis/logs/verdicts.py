"""Classifies each WARN or ERROR line: expected, needs action, or inconclusive.

A verdict depends on later lines too: an unreachable peer that responds a second later
was only slow to start, and one slow fsync is not a failing disk.
"""

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Sequence

from labctl.base.i18n.text import CATALOG, Text
from labctl.diagnosis.logs.causes import (
    NO_ADDRESS,
    Basis,
    LogVerdict,
    caller_in,
    cause_of,
)
from labctl.diagnosis.logs.entry import LogEntry, WriterId
from labctl.diagnosis.logs.failure import UNKNOWN, failure_kind, reason
from labctl.diagnosis.logs.keys import Cause
from labctl.diagnosis.logs.layout import LogLine, format_time
from labctl.diagnosis.logs.routine_errors import is_harmless, is_understood

VERDICT_KINDS = ("expected", "act", "depends")
_PEER_ALIVE_KEYS = ("vote", "joins", "plan")  # lines that show that a peer is up
_CONNECTED_KEYS = ("connected", "diff", "snap", "trunc", "newleader")
_REPEAT_THRESHOLD = 3  # times: more than a hiccup
_PEER_KEYS = ("open", "broken")
_TRANSIENT_KEYS = ("fsync", "snap.busy", "jvm.pause", "sync.slow", "nio.accept")
_LOSS_KEYS = ("lost", "retry", "no-leader", "handler")  # judged by what follows them
_CAUSES_OF_LOSS = frozenset(  # causes that matter more than the lost connection
    """
    no-space disk-io read-only-disk no-memory open-files permission epoch-leader
    length.large length.disk name-unknown tls-expired tls-trust tls-ours
    peer-unread peer-protocol peer-same-id cannot-truncate
    """.split()
)
_NOT_HEALED_BY_RETURN = ("peer-unread", "peer-protocol")
_CLIENT_CAUSES = tuple(  # causes that other programs' lines name, too
    """
    client- session-over length.answer xid-order chroot- other- ephemeral-taken
    """.split()
)
_LOSS_PHRASES = (
    ("Connection refused", "refused"),
    ("timed out", "silent"),
    ("EOFException", "eof"),
    ("leader: closed", "eof"),  # in older logs of our own
)
_SERIOUS_LEVELS = ("WARN", "ERROR", "FATAL")
_LEVEL_PATTERN = re.compile(r"\b(?:DEBUG|INFO|WARN|ERROR|FATAL)")
_NO_SESSION = re.compile(r"additional data from client.*session(?:id| =) 0x0\b")
_ALWAYS_JUDGED_KEYS = ("client.newer", "jvm.pause")  # logged as INFO, and yet a cause
_CURATOR_NOTICE = "Authentication failed"  # also when SASL was only skipped
_UNCLEAR = LogVerdict("depends", Text("read.look"), Basis.NONE)
STALLS = {"fsync": "disk-slow", "jvm.pause": "long-pause"}
STALL_MIN_MS = 2000  # the usual tick
_FIRST_EXPECTED_ZXID = "0x1"  # what a learner expects before its first proposal


def leader_loss_kind(line: LogLine, key: str) -> str:
    """Return how a leader was lost: eof, silent, sync, refused or reset."""
    trace = " ".join((line.message, *line.more))
    if "timed out" in trace and re.search("(?:sync|register)WithLeader", trace):
        return "sync"  # until the learner is in sync, initLimit applies
    if re.search("connectToLeader|Failed connect|[Cc]onnect timed out", trace):
        return "refused"
    default_kind = "reset" if key == "lost" else "refused"
    return next((cause for word, cause in _LOSS_PHRASES if word in trace), default_kind)


def stall_ms(line: LogLine) -> int:
    """Return how long an fsync or a pause lasted."""
    duration = re.search(r"(?:took|approximately) (\d{1,12}) ?ms", line.message)
    return int(duration[1]) if duration else 0


def _needs_verdict(line: LogLine, key: str) -> bool:
    """Return whether a line must be classified, by its level or else its text."""
    if line.level or not key:
        return line.level in _SERIOUS_LEVELS or key in _ALWAYS_JUDGED_KEYS
    if key == "exception" or key in _ALWAYS_JUDGED_KEYS or f"act.{key}" in CATALOG:
        return True
    if level := _LEVEL_PATTERN.search(line.raw):
        return level[0] in _SERIOUS_LEVELS
    return f"depends.{key}" in CATALOG or key == "lost"


def _confirm_harmless(verdict: LogVerdict, entry: LogEntry) -> LogVerdict:
    """Drop a "harmless" classification unless the line's exceptions support it."""
    by_template = verdict.kind == "expected" and verdict.basis is Basis.TEMPLATE
    by_template &= entry.key != "retry"  # an expected retry did succeed later
    is_confirmed = is_harmless(entry.line) if by_template else is_understood(entry.line)
    if is_confirmed or verdict.kind == "act":
        return verdict
    return _UNCLEAR


class LogJudge:
    """Classifies each log line as harmless or not, considering later lines too."""

    def __init__(self, entries: Sequence[LogEntry]) -> None:
        """Index the lines that show each peer alive, and count each kind of line."""
        self.entries = entries
        self.peer_contacts: dict[tuple[WriterId, int], list[tuple[int, str]]] = {}
        self.elections: dict[WriterId, list[tuple[int, str]]] = {}
        self.recovered: set[int] = set()  # retries that succeeded before an election
        retries: dict[WriterId, list[int]] = {}
        self.counts: Counter[tuple[WriterId, str]] = Counter()
        self.peers: dict[str, int] = {}  # ids by host name
        self.without_sasl: set[tuple[str, str]] = set()  # clients, by file and source
        for i, entry in enumerate(entries):
            if entry.key in _TRANSIENT_KEYS:
                self.counts[entry.writer, entry.key] += 1
            elif entry.key in _PEER_ALIVE_KEYS:
                pair = (entry.writer, int(entry.params["sid"]))
                index_and_time = (i, format_time(entry.line.at_ms))
                self.peer_contacts.setdefault(pair, []).append(index_and_time)
            elif entry.key == "open":
                host = re.split("[/:]", entry.params["addr"])[0]
                self.peers[host] = int(entry.params["sid"])
            elif (
                entry.key in ("cl.auth-ok", "") and "without SASL" in entry.line.message
            ):
                self.without_sasl.add((entry.file, entry.line.source))
            elif entry.key == "retry":
                retries.setdefault(entry.writer, []).append(i)
            elif entry.key in _CONNECTED_KEYS:
                self.recovered.update(retries.pop(entry.writer, ()))
            elif entry.key == "looking":
                retries.pop(entry.writer, None)
                index_and_time = (i, format_time(entry.line.at_ms))
                self.elections.setdefault(entry.writer, []).append(index_and_time)

    def judge(self, i: int) -> LogVerdict | None:
        """Classify the log line at index `i`; None if it needs no classification."""
        entry = self.entries[i]
        line, key = entry.line, entry.key
        is_serious = _needs_verdict(line, key)
        is_bare_trace = key and line.more and not line.level
        if not (is_serious or key in _PEER_KEYS or is_bare_trace):
            return None
        verdict = cause_of(line)
        if verdict and not key and not verdict.cause.startswith(_CLIENT_CAUSES):
            verdict = None  # in another program's line, the words mean something else
        verdict = verdict and verdict._replace(how=self._with_caller(i, verdict.how))
        if not key:
            return verdict or _UNCLEAR
        is_auth_notice = key == "cl.app-auth" or line.message.endswith(_CURATOR_NOTICE)
        if is_auth_notice and (entry.file, line.source) in self.without_sasl:
            return LogVerdict.of_cause("depends", "sasl-skipped", {})
        sid = int(entry.params["sid"]) if key in _PEER_KEYS else None
        if sid is None and verdict and verdict.cause == Cause.NAME_UNKNOWN:
            sid = self.peers.get(str(verdict.how.params["host"]))  # a pod not yet up?
        if sid is not None:
            if verdict and verdict.cause in _NOT_HEALED_BY_RETURN:
                return verdict
            peer = self._judge_peer(i, entry, sid)._replace(basis=Basis.PEER)
            if peer.kind == "act":
                return verdict or peer
            return _confirm_harmless(peer, entry)
        if verdict and (key not in _LOSS_KEYS or verdict.cause in _CAUSES_OF_LOSS):
            return verdict
        if not is_serious:
            return None
        return _confirm_harmless(self._judge_by_template(i, entry), entry)

    def _with_caller(self, i: int, how: Text) -> Text:
        """Add the remote address, from the line that closed or accepted the socket."""
        if how.params.get("who") is not NO_ADDRESS:
            return how
        for index, word in ((i + 1, "Clos"), (i - 1, "Accepted|Received connection")):
            for entry in self.entries[index : index + 1]:
                message = entry.line.message
                if re.search(word, message) and (caller := caller_in(message)):
                    return how.with_params(who=caller)
        return how

    def _judge_by_template(self, i: int, entry: LogEntry) -> LogVerdict:
        key = entry.key
        if _NO_SESSION.search(" ".join((entry.line.message, *entry.line.more[:1]))):
            return LogVerdict("expected", Text("read.sessionless"))
        if key in STALLS and stall_ms(entry.line) >= STALL_MIN_MS:
            return LogVerdict("act", Text(f"read.{STALLS[key]}"))
        if key == "first-proposal" and entry.params["want"] != _FIRST_EXPECTED_ZXID:
            return LogVerdict("act", Text("act.order"))
        if key == "retry" and i not in self.recovered:
            return LogVerdict("depends", Text("depends.retry"))
        if key == "handler" and failure_kind("\n".join(entry.line.more)) == "silent":
            return LogVerdict("depends", Text("read.learner-silent"))
        if key == "lost":
            cause = leader_loss_kind(entry.line, key)
            return LogVerdict("depends", Text(f"depends.lost.{cause}"))
        count = self.counts[entry.writer, key]
        if key in _TRANSIENT_KEYS and count >= _REPEAT_THRESHOLD:
            how = Text(f"depends.{key}")
            return LogVerdict("act", Text("read.often", {"count": count, "how": how}))
        for advice in (f"expected.{key}", f"act.{key}", f"depends.{key}"):
            if advice in CATALOG:
                return LogVerdict(advice.partition(".")[0], Text(advice))
        return _UNCLEAR

    def _judge_peer(self, i: int, entry: LogEntry, sid: int) -> LogVerdict:
        """Classify a lost or unreachable peer by whether it responds later."""
        contacts = self.peer_contacts.get((entry.writer, sid), [])
        position = bisect_right(contacts, (i, "\U0010ffff"))
        params: dict[str, object] = {"sid": sid}
        elections = [seen for seen in self.elections.get((sid, ""), ()) if seen[0] > i]
        if position == len(contacts) and elections:  # the peer's log is here, too
            params["when"] = elections[0][1] or f"+{elections[0][0] - i}"
            return LogVerdict("expected", Text("read.open.itself", params))
        if position == len(contacts):
            if entry.key == "broken":
                return LogVerdict("depends", Text("depends.broken", params))
            kind = failure_kind("\n".join(entry.line.more)) or UNKNOWN
            params["why"] = reason(kind, entry.params.get("addr", f"n{sid}"))
            return LogVerdict("act", Text("read.open.never", params))
        later_index, later_ms = contacts[position]
        params["when"] = later_ms or f"+{later_index - i}"
        was_heard_before = entry.key == "broken" or position
        key = "read.open.again" if was_heard_before else "read.open.later"
        return LogVerdict("expected", Text(key, params))
