"""Finds the clients that could not connect when their log ends, and says why.

A ZooKeeper client retries forever, so a healthy one logs failures too: each restart of
a server leaves a few. A failure matters only if no session follows it. Therefore each
client's lines are read in order, and a session erases the failures before it:

    read       sorts a line into connected, failed, dialing, or more about a failure
    diagnose   turns the failures that remain into one `Failure`

`connection_lines.py` recognizes the lines. `failure.py` finds the causes that fit.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.diagnosis.logs import connection_lines as lines
from labctl.diagnosis.logs.connection_lines import addresses_in, for_display
from labctl.diagnosis.logs.entry import LogEntry
from labctl.diagnosis.logs.failure import (
    FAILURE_KINDS,
    UNKNOWN,
    Failure,
    evidence_in,
    failure_kind,
    join_texts,
    reason,
)
from labctl.diagnosis.logs.keys import (
    CLIENT_PREFIX,
    Evidence,
    FailureKind,
    LineKey,
    Phase,
)
from labctl.diagnosis.logs.layout import LogLine

# By the index of a line. A failure is reported on its first line; its others are None.
FailuresByLine = dict[int, Failure | None]

_CONNECTED_KEYS = (LineKey.CLIENT_HAS_SESSION, LineKey.APP_CONNECTED)
_DIALING_KEYS = (LineKey.CLIENT_DIALS, LineKey.CLIENT_SOCKET_OPEN)
_FAILED_KEYS = (
    LineKey.CLIENT_FAILED,
    LineKey.CLIENT_REFUSED,
    LineKey.CLIENT_TURNED_AWAY,
    LineKey.APP_TIMED_OUT,
)
_CLIENT_KEY_PREFIXES = (CLIENT_PREFIX, LineKey.EXCEPTION)
_SERVER_DOWN_KINDS = (
    FailureKind.REFUSED,
    FailureKind.NO_ROUTE,
    FailureKind.SILENT,
    FailureKind.NO_NAME,
)
_ENVIRONMENT = "Client environment"  # these lines give the client's and Java's version
_PROMPT_DIAL_MS = 1000  # from the start of a client to its first attempt
_LATE_SESSION_MS = 1000  # from the start of a client to its session
_CONTINUATION_LINES_MAX = 30
_TURNED_AWAY_MIN = 2  # new connections; one may just have met an election


def failures(entries: Sequence[LogEntry]) -> FailuresByLine:
    """Return the lasting connection failure of each client in the log."""
    clients: dict[tuple[str, str], _Client] = defaultdict(_Client)
    for index, entry in _client_entries(entries):
        clients[entry.file, entry.line.source].read(index, entry.line, entry.key)
    by_line: FailuresByLine = {}
    for client in clients.values():
        by_line |= client.diagnose()
    return by_line


def _client_entries(entries: Sequence[LogEntry]) -> Iterator[tuple[int, LogEntry]]:
    """Yield the lines that a client may have written, each with its index."""
    for index, entry in enumerate(entries):
        if not entry.key or not entry.line.cls:  # any program may have written it
            yield index, entry
        elif entry.key == LineKey.SETTING:
            if _ENVIRONMENT in entry.line.message:
                yield index, entry
        elif entry.key.startswith(_CLIENT_KEY_PREFIXES):
            yield index, entry


class _FailedLine(NamedTuple):
    """What one line says about a failed attempt."""

    kind: str  # a FailureKind; "" if the line gives no reason
    addresses: list[str]


@dataclass
class _Startup:
    """When the latest client object began, first dialed, and got its session."""

    began_ms: float | None = None
    dialed_ms: float | None = None
    connected_ms: float | None = None

    @property
    def dialed_promptly(self) -> bool:
        if not self.dialed_ms:
            return False
        return self.dialed_ms < (self.began_ms or 0) + _PROMPT_DIAL_MS


class _Client:
    """One client's connection attempts since it last had a session."""

    def __init__(self) -> None:
        self.had_session = False
        self.has_dialed = False
        self.is_dialing = False
        self.startup = _Startup()
        self.evidence: set[str] = set()
        self.all_addresses: list[str] = []
        self.latest_addresses: list[str] = []  # for a failure that names none
        self.failed_lines: dict[int, _FailedLine] = {}
        self.has_failed_to_connect = False  # rather than lost a working connection
        self.turned_away_count = 0  # of new connections
        self.latest_failure = _FailedLine("", [])
        self.continuations_left = 0  # lines that may still add to that failure

    # --- read -----------------------------------------------------------------------

    def read(self, index: int, line: LogLine, key: str) -> None:
        """Take in the client's next line; `key` is empty if no template fits it."""
        text = line.text
        is_expected = key or self.continuations_left
        if not is_expected and not lines.may_concern_connection(text):
            return
        self.evidence |= evidence_in(text)
        self._note_startup(line)
        if _ENVIRONMENT in text:  # its class path may contain any of the words below
            return
        if key in _CONNECTED_KEYS or lines.CONNECTED.search(text):
            self._on_connected(line)
            return
        if not self.had_session and lines.HAD_SESSION.search(text):
            self.had_session = True
        is_continuation = self._take_continuation(line)
        if key in _FAILED_KEYS or lines.CONNECT_FAILED.search(text):
            self.has_failed_to_connect = True
            self._on_failure(index, line)
        elif not is_continuation and lines.CONNECTION_LOSS.search(text):
            self.has_failed_to_connect |= self.has_dialed
            self._on_failure(index, line)
        elif key in _DIALING_KEYS or lines.CONNECTING.search(text):
            self._on_dialing(text)
        elif is_continuation and (kind := failure_kind(text)):
            addresses = addresses_in(text) or self.latest_failure.addresses
            self.failed_lines[index] = _FailedLine(kind, addresses)

    def _note_startup(self, line: LogLine) -> None:
        at_ms = line.at_ms or 0.0
        if "Initiating client connection" in line.text:
            self.startup = _Startup(began_ms=at_ms)
        elif "Opening socket" in line.text and self.startup.dialed_ms is None:
            self.startup.dialed_ms = at_ms

    def _take_continuation(self, line: LogLine) -> bool:
        """Return whether the line adds to a failure, as a "Caused by" does."""
        if self.continuations_left and lines.continues_entry(
            line.text, has_layout=line.has_layout
        ):
            self.continuations_left -= 1
            return True
        self.continuations_left = 0
        return False

    def _on_dialing(self, text: str) -> None:
        self.has_dialed = True
        self.is_dialing = True
        self.latest_addresses = addresses_in(text) or self.latest_addresses
        self.all_addresses += self.latest_addresses

    def _on_connected(self, line: LogLine) -> None:
        self.had_session = True
        self.is_dialing = False
        if self.startup.connected_ms is None:
            self.startup.connected_ms = line.at_ms or 0.0
        self.latest_addresses = addresses_in(line.text) or self.latest_addresses
        # Nothing before this line can explain a later failure.
        self.evidence.discard(Evidence.ACCEPTED)
        self.failed_lines.clear()
        self.turned_away_count = 0
        self.continuations_left = 0

    def _on_failure(self, index: int, line: LogLine) -> None:
        kind = failure_kind(line.text)
        # Java names the server in its thread: main-SendThread(zk1:2181).
        addresses = addresses_in(line.text) or addresses_in(line.thread)
        self.latest_failure = _FailedLine(kind, addresses or self.latest_addresses)
        self.failed_lines[index] = self.latest_failure
        self.all_addresses += self.latest_failure.addresses
        if self.is_dialing and kind == FailureKind.TURNED_AWAY:
            self.turned_away_count += 1
        self.is_dialing = False
        if not lines.PROGRAM_TIMED_OUT.search(line.text):
            self.startup.connected_ms = None  # it failed, so it was not merely late
        self.continuations_left = _CONTINUATION_LINES_MAX

    # --- diagnose -------------------------------------------------------------------

    def diagnose(self) -> FailuresByLine:
        """Return the failure that persists to the end of the client's log, if any."""
        if not self.failed_lines or not self.has_failed_to_connect:
            return {}
        first_index = next(iter(self.failed_lines))
        counts = Counter(line.kind for line in self.failed_lines.values() if line.kind)
        del counts[FailureKind.SASL]  # a login fails after the connection is made
        if not self.had_session:
            others: FailuresByLine = dict.fromkeys(self.failed_lines)
            return others | {first_index: self._lasting_failure(counts)}
        if not counts:
            late_failure = self._late_failure()
            return {first_index: late_failure} if late_failure else {}
        # A client leaves a server that is silent or closing; that is how it should be.
        del counts[FailureKind.SILENT], counts[FailureKind.PROTOCOL]
        if self.turned_away_count < _TURNED_AWAY_MIN:
            del counts[FailureKind.TURNED_AWAY]
        for index, line in self.failed_lines.items():
            if line.kind in counts:
                return {index: self._lasting_failure(counts)}
        return {}

    def _lasting_failure(self, counts: Counter[str]) -> Failure:
        """Describe the failed attempts, given how often each kind of them occurred."""
        kinds = _most_telling_first(counts)
        main, *others = [reason(k, for_display(self._addresses_of(k))) for k in kinds]
        # A second reason helps only if it is about other servers.
        why = join_texts(
            [main, *(text for text in others if text.params != main.params)]
        )
        key = "failure.again" if self.had_session else "failure.never"
        what = Text(key, {"server": for_display(self.all_addresses), "why": why})
        failure = self._failure(kinds[0], what)
        if FailureKind.TURNED_AWAY in counts and (survivors := self._survivors()):
            evidence = failure.evidence | {Evidence.OTHERS_DOWN}
            return failure._replace(evidence=evidence, survivor=survivors[0])
        return failure

    def _late_failure(self) -> Failure | None:
        """Return a failure if the program gave up although its client got a session."""
        startup = self.startup
        if startup.began_ms is None or startup.connected_ms is None:
            return None
        took_ms = startup.connected_ms - startup.began_ms
        if took_ms < _LATE_SESSION_MS:
            return None  # the program waited for something else
        idle_ms = 0.0
        if startup.dialed_ms is not None:
            idle_ms = startup.dialed_ms - startup.began_ms
        evidence = {Evidence.ACCEPTED}
        if idle_ms > took_ms / 2:  # typically a slow name lookup
            evidence.add(Evidence.DELAYED)
        params = {
            "server": for_display(self.latest_addresses),
            "took": int(took_ms / 1000),
            "idle": int(idle_ms / 1000),
        }
        failure = self._failure(FailureKind.LATE, Text("failure.late", params))
        return failure._replace(evidence=failure.evidence | evidence)

    def _failure(self, kind: str, what: Text) -> Failure:
        evidence = set(self.evidence)
        if self.had_session:
            evidence.add(Evidence.WORKED_BEFORE)
        if self.startup.dialed_promptly:
            evidence.add(Evidence.PROMPT)
        address = next(iter(self._addresses_of(kind)), "")
        return Failure(f"client-{kind}", Phase.SESSION, kind, address, evidence, what)

    def _addresses_of(self, kind: str) -> list[str]:
        """Return the servers that failed in this way; all of them if none is named."""
        if kind == FailureKind.TURNED_AWAY and (survivors := self._survivors()):
            return survivors  # the others closed their connections as they went down
        failed = [line for line in self.failed_lines.values() if line.kind == kind]
        addresses = [address for line in failed for address in line.addresses]
        return addresses or self.all_addresses

    def _survivors(self) -> list[str]:
        """Return the servers that still close connections while others are down.

        That is how an ensemble without a majority looks to a client.
        """
        latest_kinds = {
            line.addresses[0]: line.kind
            for line in self.failed_lines.values()
            if line.kind and len(line.addresses) == 1
        }
        if not any(kind in _SERVER_DOWN_KINDS for kind in latest_kinds.values()):
            return []
        return [
            server
            for server, kind in latest_kinds.items()
            if kind == FailureKind.TURNED_AWAY
        ]


def _most_telling_first(counts: Counter[str]) -> list[str]:
    """Order the kinds of failure by how much they say about the cause."""

    def rank(kind: str) -> tuple[bool, bool, int]:
        # A foreign protocol explains everything else; any fault may end in silence.
        return kind != FailureKind.PROTOCOL, kind == FailureKind.SILENT, -counts[kind]

    kinds = [kind for kind in FAILURE_KINDS if kind in counts]
    return sorted(kinds, key=rank) or [UNKNOWN]
