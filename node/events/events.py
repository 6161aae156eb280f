"""The public event schema: a node reports each event as one line of JSON.

`labctl` tells the story of a run from these.  Each event says what happened
(never prose), and the envelope says where, when and *because of which other
events*: `cause` holds event ids.  An event that is a message sent to a peer has
an id that the peer can compute from the wire (the two ends of the connection
and the ordinal of the message in it), so a receiver names the sender's event
although ZooKeeper's bytes carry no ids.

Rules of the schema: `v` counts incompatible changes; events, and fields that have a
default, may be added within a version; a reader ignores what it does not know (`decode`
gives None for an unknown event and drops unknown fields).  What was recorded under an
older version is still read: `OLD_NAMES` maps the names that have changed. zxids are
plain integers.
"""

import json
from collections.abc import Mapping
from types import MappingProxyType
from typing import Any, NamedTuple

from node.events import client_events, fault_events, login_events, service_events
from node.members import members

SCHEMA_VERSION = 2
BY_CODE = "code"  # as a reason: a student's code did it


# --- the life of the process ------------------------------------------------


class NodeStarted(NamedTuple):
    """The process read its configuration and is starting."""

    role: str  # participant | observer | standalone
    voters: tuple[int, ...]
    observers: tuple[int, ...]
    client_port: int
    admin_port: int  # 0: no AdminServer
    tick_ms: int
    init_limit: int  # ticks
    sync_limit: int  # ticks
    pid: int
    reconfig_enabled: bool = False


class QuorumGrouped(NamedTuple):
    """Votes are counted by groups (`group.N`, `weight.N`), unless `lines` is empty."""

    lines: str  # from zoo.cfg, space-separated; `node.members.groups` parses them


class Recovered(NamedTuple):
    """The node recovered its history from disk."""

    snapshot_zxid: int  # -1: there was none
    last_zxid: int  # last transaction in snapshot plus log; -1: the data is missing
    replayed: int  # transactions taken from the log
    current_epoch: int
    accepted_epoch: int
    torn: bool  # the last record was partial and was dropped


class ListenerOpened(NamedTuple):
    """A port accepts connections."""

    port_of: str  # election | quorum | observer master | client | admin
    address: str
    port: int


class TlsRefused(NamedTuple):
    """A TLS handshake with an incoming connection failed; its input is ignored."""

    port_of: str  # client | secure client | quorum | election
    address: str  # the remote host:port
    why: str  # expired, foreign, no-certificate, wrong-host, not-tls, ours-refused, …


class PortUnavailable(NamedTuple):
    """A port is unavailable; an elected leader returns to LOOKING."""

    port_of: str  # quorum | observer master | client
    address: str
    port: int
    why: str


class AdminUnavailable(NamedTuple):
    """The AdminServer's port is taken; the node goes on without it."""

    port: int
    why: str


class NodeStopped(NamedTuple):
    """The process is shutting down cleanly."""

    why: str  # "SIGTERM", "fsync failed: …"
    exit_code: int


class StateChanged(NamedTuple):
    """The server moved between LOOKING, FOLLOWING, LEADING and OBSERVING."""

    old: str
    new: str
    why: str  # start | elected | leader-lost | quorum-lost | sync-failed | …


# --- election ---------------------------------------------------------------


class ElectionStarted(NamedTuple):
    """The server votes for itself in a new round; an observer has no vote."""

    round: int
    leader: int  # its own id; -2^63 for an observer
    zxid: int
    peer_epoch: int
    code: str = ""  # the student's file that runs this election; it may send any vote


class NotificationSent(NamedTuple):
    """A vote was sent to a peer; the event's id names the message on the wire."""

    to: int
    state: str
    round: int
    leader: int
    zxid: int
    peer_epoch: int


class NotificationReceived(NamedTuple):
    """A vote arrived; its cause is the sender's NotificationSent."""

    sender: int
    state: str
    round: int
    leader: int
    zxid: int
    peer_epoch: int
    version: int  # message format
    config_version: int
    my_state: str


class VoteChanged(NamedTuple):
    """The server abandoned one candidate for a better one."""

    round: int
    old_leader: int
    new_leader: int
    because: str  # newer epoch | newer zxid | higher id | newer round | code
    heard_from: int  # its own id if a student's code was not handling a vote
    old_zxid: int
    new_zxid: int
    old_epoch: int
    new_epoch: int


class RoundJoined(NamedTuple):
    """A peer is in a newer round; the server forgets its ballots and joins it."""

    old_round: int
    new_round: int
    heard_from: int


class QuorumAgreed(NamedTuple):
    """A majority holds our vote; wait 200 ms for a better one before deciding."""

    round: int
    leader: int
    votes: tuple[int, ...]  # the sids that cast this vote
    need: int
    voters: int


class ElectionDecided(NamedTuple):
    """The election is over for this server."""

    state: str  # LEADING | FOLLOWING | OBSERVING
    round: int
    leader: int
    zxid: int
    peer_epoch: int
    votes: tuple[int, ...]
    need: int
    voters: int
    how: str  # vote: a majority chose | join: found an established leader | code
    took_ms: int


class ConfigProposed(NamedTuple):
    """A new configuration is in flight: both must agree until it is committed."""

    version: int  # the zxid of the reconfig, or of a NEWLEADER
    voters: tuple[int, ...]
    observers: tuple[int, ...]
    old_voters: tuple[int, ...]
    need: int
    old_need: int


class ConfigActivated(NamedTuple):
    """A configuration is in force; `old_` describes the previous one."""

    version: int
    voters: tuple[int, ...]
    observers: tuple[int, ...]
    old_voters: tuple[int, ...]
    need: int
    old_need: int


class ConfigUnwritten(NamedTuple):
    """zoo.cfg or its dynamic files cannot be written; the node keeps running."""

    path: str
    why: str
    version: int
    reconfigured: bool  # the members came from a reconfig, not from zoo.cfg


class LeaderDesignated(NamedTuple):
    """After a reconfig, the leader named the next leader without an election."""

    version: int
    leader: int  # -1: nobody was ready, so there is an election


class NotificationTimedOut(NamedTuple):
    """No new notification arrived; resend and wait twice as long."""

    next_ms: int


class PeerConnected(NamedTuple):
    """The election connection with a peer is open."""

    sid: int


class PeerLost(NamedTuple):
    """The election connection with a peer broke."""

    sid: int
    why: str  # closed | reset | replaced | silent | unread | protocol: …


class PeerUnreachable(NamedTuple):
    """An election connection could not be opened."""

    sid: int
    host: str
    port: int
    why: str


class PeerRefused(NamedTuple):
    """We closed an incoming connection before it had joined as a server."""

    port_of: str  # election | quorum | observer master
    sid: int  # the id that it claimed; -1 if unknown
    address: str  # the remote host:port; "" if unknown
    why: str  # silent | sid-taken | protocol: …


class ConnectionYielded(NamedTuple):
    """We dropped our connection to a peer with a higher id; it will connect back."""

    sid: int


# --- discovery and synchronization ------------------------------------------


class PhaseChanged(NamedTuple):
    """The server entered a phase of Zab."""

    state: str  # FOLLOWING | LEADING | OBSERVING
    phase: str  # discovery | synchronization | broadcast
    epoch: int  # the epoch being entered; 0 while unknown


class OracleHeard(NamedTuple):
    """The oracle grants or revokes permission to go on without the other server."""

    alone: bool


class ObserverMasterChosen(NamedTuple):
    """An observer connects to a follower that stands in for the leader."""

    master: int
    leader: int


class LeaderDialed(NamedTuple):
    """The learner reached its leader's quorum port, or that of its observer master."""

    leader: int
    host: str
    port: int


class LeaderUnreachable(NamedTuple):
    """The learner could not reach its leader's quorum port this time."""

    leader: int
    host: str
    port: int
    tries: int
    why: str


class PacketSent(NamedTuple):
    """A discovery or synchronization packet was sent; its id names it on the wire."""

    to: int  # sid; -1 while the leader does not know who called
    type: str  # FOLLOWERINFO, LEADERINFO, ACKEPOCH, DIFF, …
    zxid: int


class PacketReceived(NamedTuple):
    """A discovery or synchronization packet arrived, caused by a PacketSent."""

    sender: int
    type: str
    zxid: int


class MessageTapped(NamedTuple):
    """The raw bytes of a message to a peer; published only while a lab taps them."""

    to: int
    type: str  # NOTIFICATION, PROPOSAL, …
    size: int  # bytes
    data: str  # the first of them, in hex
    left_out: int  # earlier messages skipped because there were too many to publish


class LearnerJoined(NamedTuple):
    """A FOLLOWERINFO or OBSERVERINFO reached the leader."""

    sid: int
    observer: bool
    accepted_epoch: int


class EpochProposed(NamedTuple):
    """A majority reported, so the leader names the new epoch (LEADERINFO)."""

    epoch: int
    heard: tuple[int, ...]  # sids, the leader included
    need: int


class EpochAccepted(NamedTuple):
    """The server promises, on disk, never to follow an older epoch."""

    epoch: int
    leader: int
    already: bool  # it had promised this same epoch before: its ACKEPOCH cannot count


class EpochAcked(NamedTuple):
    """The leader knows a learner's last transaction (ACKEPOCH)."""

    sid: int
    current_epoch: int
    last_zxid: int


class SyncPlanned(NamedTuple):
    """The leader chose how to synchronize a learner, and why."""

    sid: int
    mode: str  # DIFF | TRUNC | SNAP
    # same | behind | in-log | ahead | unknown-tail | too-far-behind | other-epoch
    # | forced | promoted | code
    because: str
    learner_last: int  # zxid
    min_committed: int  # the leader's window of recent transactions
    max_committed: int
    truncate_to: int  # zxid; -1 unless TRUNC
    sent_txns: int
    # The zxids that a DIFF or TRUNC jumps over, as first, last, first, last, …
    # A correct leader jumps only from the end of an epoch to the start of a later one.
    gaps: tuple[int, ...] = ()


class SyncReceived(NamedTuple):
    """The learner knows how the leader will synchronize it."""

    mode: str  # DIFF | TRUNC | SNAP
    zxid: int
    was: int  # its previous last zxid


class EpochSaved(NamedTuple):
    """The history is durable and now carries the new epoch (currentEpoch)."""

    epoch: int
    state: str


class NewLeaderReceived(NamedTuple):
    """The learner has the leader's whole history up to this point."""

    epoch: int


class NewLeaderAcked(NamedTuple):
    """The leader heard that a learner's disk holds the history of this epoch."""

    sid: int
    epoch: int


class LeaderEstablished(NamedTuple):
    """A majority's disks hold the history: the leader may serve."""

    epoch: int
    sids: tuple[int, ...]
    need: int
    voters: int


class UpToDate(NamedTuple):
    """The learner may serve clients."""

    epoch: int
    leader: int


class ServingClients(NamedTuple):
    """Client sessions are accepted from now on."""

    state: str
    epoch: int


class ServingStopped(NamedTuple):
    """Client sessions are dropped: without a leader no server may answer."""

    why: str


class LearnerSynced(NamedTuple):
    """The leader sent UPTODATE: this learner now takes part in the broadcast."""

    sid: int
    observer: bool


class LeaderLost(NamedTuple):
    """A learner lost its leader, or an observer the follower that served it."""

    leader: int  # the server it was connected to
    # closed | reset | silent | refused | cannot-truncate | protocol: … | TLS: … |
    # unreachable: … | code
    why: str
    after_ms: int  # how long it had followed


class LearnerLost(NamedTuple):
    """A leader lost a learner; it keeps leading if `have` voters reach `need`."""

    sid: int
    observer: bool
    # closed | reset | silent | replaced | sid-taken | unread | late-write | protocol: …
    # | code
    why: str
    have: int  # voters still with the leader, itself included
    need: int
    voters: int


class LeadershipLost(NamedTuple):
    """The leader steps down."""

    # no-quorum | no-epoch-quorum | no-newleader-quorum | no-epoch-left | never-served
    # | outvoted
    why: str
    synced: tuple[int, ...]
    need: int


# --- broadcast (one event per group commit, never per transaction) -----------


class TxnsProposed(NamedTuple):
    """The leader sent PROPOSALs for these zxids to its followers."""

    first: int
    last: int
    txns: int
    # In a lab, for a small batch: "set /x 2"; "set" if private; "" without a znode.
    requests: tuple[str, ...] = ()
    sessions: tuple[int, ...] = ()  # that sent them
    # In a lab, unless it is under load: what each does; see `node.wire.txn_changes`.
    changes: tuple[str, ...] = ()
    options: tuple[str, ...] = ()  # of `requests`, as in zkCli: "-e -s", "-v 3"


class TxnsLogged(NamedTuple):
    """One fdatasync made these transactions durable here."""

    first: int
    last: int
    txns: int


class TxnsCommitted(NamedTuple):
    """These transactions are committed; a learner reports this when it is told so."""

    first: int
    last: int
    txns: int


class SnapshotTaken(NamedTuple):
    """The tree was written to disk, so that older log files are not needed."""

    zxid: int
    took_ms: int
    bytes: int


class OldFilesRemoved(NamedTuple):
    """Autopurge has deleted files that recovery does not need."""

    snapshots: int
    logs: int
    oldest: int  # the zxid of the oldest snapshot that stays


class TreeDiffers(NamedTuple):
    """Our tree's digest differs from the leader's: somebody's data is wrong."""

    zxid: int  # after this transaction; before it, the trees agreed
    expected: int  # the digest that came with it
    actual: int  # the digest of our tree


class SlowSync(NamedTuple):
    """An fdatasync took long enough to delay clients."""

    took_ms: int


# --- sessions ---------------------------------------------------------------


class SessionOpened(NamedTuple):
    """A client got a session, or reconnected with one that it had."""

    session: int
    timeout_ms: int
    reattached: bool
    client: str
    recorded_by: str = ""  # of its requests, in a lab: server | client | nobody
    name: str = ""  # that `do --client` or `run` gave a new session
    asked_ms: int = -1  # the timeout that the client asked for; -1: not recorded
    is_abandoned: bool = False  # the client had stopped waiting for the answer


class SessionRefused(NamedTuple):
    """A client was turned away at the handshake."""

    session: int
    client: str
    # expired | saw-newer-zxid | bad-password | too-many-connections | not-read-only |
    # throttled | ambiguous (in a lab: it may be any of several programs)
    why: str
    seen_zxid: int = 0  # saw-newer-zxid: the client's
    last_zxid: int = 0  # and the server's
    limit: int = 0  # too-many-connections: maxClientCnxns, if that was reached
    is_abandoned: bool = False  # the client had stopped waiting for the answer


class SessionExpired(NamedTuple):
    """The leader heard nothing from a session for its whole timeout."""

    session: int
    timeout_ms: int


class SessionClosed(NamedTuple):
    """A session ended and its ephemeral nodes were deleted."""

    session: int
    ephemerals: int


class ClientLost(NamedTuple):
    """A client's connection broke; its session lives on for its timeout."""

    session: int
    client: str
    # If the server closed it: too-large | malformed | unimplemented | login-refused |
    # unread-replies | not-serving | moved | shed
    why: str = ""
    length: int = 0  # of a request that is too large
    limit: int = 0  # jute.maxbuffer, for such a request


EVENTS: dict[str, Any] = {
    name: kind
    for module in (
        globals(),
        vars(client_events),
        vars(fault_events),
        vars(login_events),
        vars(service_events),
    )
    for name, kind in module.items()
    if isinstance(kind, type)
    and issubclass(kind, tuple)
    and kind.__module__ == module["__name__"]
}


# Names changed since version 1: event -> its current name and field names.
OLD_NAMES: Mapping[str, tuple[str, Mapping[str, str]]] = {
    "GateSet": ("LinkFaultSet", {"gate": "fault"}),
    "GateCleared": ("LinkFaultCleared", {"gate": "fault"}),
    "MessageLost": ("MessageLost", {"gate": "fault"}),
    "IllSet": ("NodeFaultSet", {"ill": "fault"}),
    "IllCleared": ("NodeFaultCleared", {"ill": "fault"}),
}

_DECODE_ERRORS = (
    ValueError,
    KeyError,
    TypeError,
    AttributeError,
    OverflowError,  # an infinite number
    RecursionError,  # a list nested too deeply
)
_to_json = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode


class Record(NamedTuple):
    """One event with its envelope."""

    id: str  # "NODE.SEQ", or "m:FROM>TO#ORDINAL" for a message sent to a peer
    lab: str
    node: int
    boot: str  # nonce of this run of the process
    seq: int  # counts this boot's events from 1
    at_ms: float  # wall clock, milliseconds since 1970
    cause: tuple[str, ...]  # ids of the events that led here
    src: str  # the line of our source that noticed: node/election/machine.py:120
    event: Any  # one of EVENTS


def encode(record: Record) -> str:
    """Return the record as one line of JSON, without the newline."""
    event = record.event
    document = {
        "v": SCHEMA_VERSION,
        "id": record.id,
        "lab": record.lab,
        "node": record.node,
        "boot": record.boot,
        "seq": record.seq,
        "at_ms": round(record.at_ms, 3),
        "cause": record.cause,
        "src": record.src,
        "event": type(event).__name__,
    }
    document.update(event._asdict())
    return _to_json(document)


def decode(
    line: str, extra_events: Mapping[str, Any] = MappingProxyType({})
) -> Record | None:
    """Parse one line; None if it is not an event that this version knows.

    `extra_events` names event classes that others publish in the same envelope.
    """
    try:
        document = json.loads(line)
        if document["v"] == 1:
            document = _upgrade_version_1(document)
        name = document["event"]
        kind = EVENTS.get(name) or extra_events[name]
        if document["v"] != SCHEMA_VERSION:
            return None
        defaults = kind._field_defaults
        values = [
            document[field] if field in document else defaults[field]
            for field in kind._fields
        ]
        return Record(
            id=str(document["id"]),
            lab=str(document["lab"]),
            node=int(document["node"]),
            boot=str(document["boot"]),
            seq=int(document["seq"]),
            at_ms=float(document["at_ms"]),
            cause=tuple(map(str, document["cause"])),
            src=str(document["src"]),
            event=kind._make([tuple(v) if type(v) is list else v for v in values]),
        )
    except _DECODE_ERRORS:
        return None


def _upgrade_version_1(document: dict[str, Any]) -> dict[str, Any]:
    """Return a version 1 document with the current names."""
    name, fields = OLD_NAMES.get(document["event"], (document["event"], {}))
    renamed_fields = {fields.get(key, key): value for key, value in document.items()}
    return {**renamed_fields, "event": name, "v": SCHEMA_VERSION}


def advance_progress(
    progress: members.JoinProgress, record: Record
) -> members.JoinProgress:
    """Return a server's progress after one of its events."""
    at_ms = record.at_ms
    match record.event:
        case ElectionStarted():
            return progress._replace(is_established=False, voted_ms=at_ms, resend_ms=0)
        case NotificationTimedOut(next_ms=next_ms):
            return progress._replace(voted_ms=at_ms, resend_ms=next_ms)
        case ServingClients():
            return progress._replace(is_established=True, failures=0, changed_ms=at_ms)
        case LeaderLost(leader=leader, why=why):
            return _after_role(progress, at_ms, leader, why)
        case LeadershipLost(why=why):
            return _after_role(progress, at_ms, None, why)
        case PortUnavailable(port_of="quorum"):
            return _after_role(progress, at_ms, None, "no-quorum-port")
        case fault_events.SteppingChanged(on=is_on):
            return progress._replace(is_stepping=is_on)
        case (
            Recovered()
            | fault_events.LinkFaultCleared()
            | fault_events.NodeFaultCleared(action="fsync-delay")
        ):
            return progress._replace(changed_ms=at_ms)
        case _:
            return progress


def _after_role(
    progress: members.JoinProgress, at_ms: float, leader: int | None, why: str
) -> members.JoinProgress:
    if progress.is_established:
        return progress
    return progress._replace(
        failures=progress.failures + 1, failed_ms=at_ms, failed_under=leader, why=why
    )
