"""Compares the clients' story and picture with their journals and with the servers.

The truth comes from two sources that know nothing of the recording. Each client keeps a
journal of what its library has seen, and the servers' admin ports list their state.
"""

from collections import Counter
from itertools import pairwise, product
from math import inf
from typing import NamedTuple

from labctl.base.i18n.text import LANGUAGES, text
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import FaultHealed, FaultSet
from labctl.core.events.recording import Recording
from labctl.core.events.session import UNSEEN
from labctl.core.narration.client_timeline import Subject, steps, story_of
from labctl.core.narration.story_rows import story_line
from labctl.core.narration.timeline import Timeline
from labctl.core.programs.consequences import Consequences
from labctl.core.programs.outcome import Outcome
from labctl.web.pictures.entries import Entries
from node.events import events, fault_events
from node.events.client_events import ClientDid, WatchFired, WatchRestored


class Entry(NamedTuple):
    """One line of a client's journal."""

    client: str
    what: str  # connected | disconnected | expired | closed | killed | notified | …
    session: int
    detail: tuple = ()  # such as a server, or a request and its result
    at_ms: float = inf  # if the journal has the lab's clock


class Servers(NamedTuple):
    """What the servers' admin ports say."""

    leader: int | None
    paused: set  # they cannot be asked
    sessions: dict  # by id, as the leader knows them: the ephemeral znodes
    connections: set  # session and server
    watches: set  # session, server and path

    @classmethod
    def ask(cls, json_of):
        status, listed = json_of("status"), json_of("sessions")["sessions"]
        leader = status["leader"] if status["quorum"] else None
        rows = {int(row["session"], 16): row for row in listed}
        watches = {
            (int(session, 16), int(sid), path)
            for sid, paths in json_of("watches")["nodes"].items()
            for path, sessions in paths.items()
            for session in sessions
        }
        known = {key: row for key, row in rows.items() if leader in row["known_to"]}
        return cls(
            leader,
            {node["id"] for node in status["nodes"] if node["state"] == "PAUSED"},
            {key: sorted(row["ephemerals"]) for key, row in known.items()},
            {(key, row["node"]) for key, row in rows.items() if row["node"]},
            watches,
        )


def connections_of(journal):
    """Return the sessions that their clients take for connected, with any server."""
    connected = {}
    for entry in journal:
        if entry.what == "connected":
            connected[entry.session] = entry.detail[0]
        elif entry.what in ("disconnected", "expired", "closed", "killed"):
            connected.pop(entry.session, None)
    return connected


def drawn(records, entries=None):
    """Return the picture after these records; `entries` has the first ones."""
    entries = entries or Entries(initial_state((1, 2, 3), ()))
    for record in records[entries.number :]:
        entries.add(record)
    return entries


def check_picture(entries, journal, servers):
    """Compare the last frame with the servers; return its number of watches."""
    frame, cards = entries.client_view.frame, entries.client_view.cards.by_id
    ids = {card.name: key for key, card in cards.items() if card.name}
    believed = connections_of(journal)
    # A leader that is killed may not have published its last proposals.
    has_tree = not frame.unrecorded
    assert has_tree or (frame.unrecorded == ("writes",) and entries.state.epoch > 1)
    for client in frame.clients:
        session = ids[client.name]
        held = {sid for key, sid in servers.connections if key == session}
        is_over = client.lease.state in ("unnoticed", "expired", "ended", "closed")
        if servers.leader:
            assert is_over == (session not in servers.sessions), client
        if client.server is None:
            is_connected = session in believed and believed[session] in (*held, 0)
            is_gone = client.status == "crashed"
            assert is_gone or not (held and is_connected), client
        elif client.server not in servers.paused:
            assert client.server in held, client
        watches = (w for w in frame.watches if w.client == client.name)
        paths = {watch.path for watch in watches if not watch.has_fired}
        if is_over:
            assert not paths, client
        elif client.server not in servers.paused:
            own = (session, client.server)
            assert paths == {it[2] for it in servers.watches if it[:2] == own}, client
    if servers.leader and has_tree:
        owned = {z.path for z in frame.znodes if z.owner and z.change != "deleted"}
        assert owned == {path for paths in servers.sessions.values() for path in paths}
        for znode in frame.znodes:
            if znode.path in owned and znode.owner in ids:
                assert znode.path in servers.sessions[ids[znode.owner]]
    return len(frame.watches)


def check_table(records, journal, servers):
    """Compare the sessions in the table of programs with the servers' connections."""
    state = Consequences(initial_state((1, 2, 3), ()))
    for record in records:
        state.update(record)
    outcome, believed = Outcome((), state, ()), connections_of(journal)
    for name in state.latest:
        shown, session = outcome.session_of(name), state.sessions.latest_of(name).id
        held = {sid for key, sid in servers.connections if key == session}
        if shown and shown.key == "program.session.connected":
            assert shown.params["node"] in held, name
        elif shown and shown.key == "program.session.stranded":
            assert not held or believed.get(session) not in (*held, 0), name


def check_story(records, journal, servers):
    """Compare every row with the journals, once all faults are over and noticed."""
    timeline = Timeline(Recording("", tuple(records), (1, 2, 3), ()))
    beats = story_of(timeline, Subject()).beats
    for session in {entry.session for entry in journal if entry.session}:
        rows = [b for b in beats if getattr(b.record.event, "session", 0) == session]
        entries = [entry for entry in journal if entry.session == session]
        print(hex(session), *map(_shown, rows), *entries, sep="\n  ")  # noqa: T201  (for a failure)
        assert timeline.owners.name_of(session) == entries[0].client
        _check_connections(rows, entries)
        _check_times_of_losses(rows, entries)
        others = [
            it
            for it in journal
            if it.client == entries[0].client and it.session != session
        ]
        _check_end(rows, entries, others, is_alive=session in servers.sessions)
        _check_messages(rows, entries)
    _check_faults(beats)
    for step, lang in product(steps(timeline, beats), LANGUAGES):
        line = story_line(step.line)
        assert "{" not in text(line.what, lang) + text(line.why or line.what, lang)
    return Counter(type(beat.record.event).__name__ for beat in beats)


def _shown(beat):
    record = beat.record
    return f"{record.at_ms % 1e6:.0f} n{record.node} {record.event} {beat.variant}"


def _rows(rows, *kinds):
    return [beat for beat in rows if isinstance(beat.record.event, kinds)]


def _details(entries, what):
    return [entry.detail for entry in entries if entry.what == what]


def _check_connections(rows, entries):
    opened = [beat.record.node for beat in _rows(rows, events.SessionOpened)]
    connected = [sid for (sid,) in _details(entries, "connected")]
    assert len(opened) == len(connected)
    assert all(sid in (0, told) for sid, told in zip(connected, opened, strict=True))
    server, last_server, losses, is_over = None, None, 0, False
    for beat in rows:
        match beat.record.event:
            case events.SessionOpened():
                server = last_server = beat.record.node
            case events.ClientLost() | fault_events.ClientDisconnected():
                assert beat.record.node == server, "it has no connection there"
                server, losses = None, losses + 1
            case events.SessionClosed():
                is_over = True
            case WatchFired() | WatchRestored():
                assert beat.record.node == last_server, beat
    assert len(opened) - 1 <= losses <= len(opened)
    assert losses <= len(
        _details(entries, "disconnected") + _details(entries, "killed")
    )
    assert (server is not None and not is_over) == bool(connections_of(entries))


def _check_times_of_losses(rows, entries):
    """A row that says "disconnected" comes no later than the client saw that."""
    left_ms = [
        after.at_ms
        for before, after in pairwise(
            it for it in entries if it.what in ("connected", "disconnected", "killed")
        )
        if before.what == "connected"
    ]
    losses = _rows(rows, events.ClientLost)
    ends = _rows(rows, events.ClientLost, fault_events.ClientDisconnected)
    for beat, at_ms in zip(ends, left_ms, strict=False):
        if beat in losses and beat.record.event.why not in UNSEEN:
            assert beat.record.at_ms - at_ms < 1000, beat


def _check_end(rows, entries, others, *, is_alive):
    """`others` are the entries of the same client's other sessions."""
    ends = _rows(rows, events.SessionClosed)
    expiries = _rows(rows, events.SessionExpired, fault_events.SessionRevoked)
    assert len(ends) == (not is_alive)
    assert len(expiries) == (bool(ends) and not _details(entries, "closed"))
    refusals = [beat.record.event.why for beat in _rows(rows, events.SessionRefused)]
    assert ("expired" in refusals) == bool(_details(entries, "expired")), (
        rows,
        entries,
    )
    if not ends:
        return
    certain, possible = set(), set()
    for op, path, result in _details(entries, "replied"):
        if op == "create" and "/e-" in path:  # only its owner touches such a znode
            possible |= {path} if result in ("ok", "unknown") else set()
            certain |= {path} if result == "ok" else set()
        elif op == "delete":
            possible -= {path} if result == "ok" else set()
            certain -= {path}
    certain -= {it[1] for it in _details(others, "replied") if it[0] == "delete"}
    named = ends[0].why.params.get("paths", ()) if ends[0].why else ()
    count = ends[0].record.event.ephemerals
    assert len(certain) <= count <= len(possible)
    assert {*named} <= possible
    assert bool(named) == bool(count)


def _check_messages(rows, entries):
    def news(beats):
        return Counter((it.record.event.change, it.record.event.path) for it in beats)

    sent = _rows(rows, WatchFired)
    received = Counter(_details(entries, "notified"))
    # A program that is killed may not have written down its last message.
    unwritten = entries[-1].what == "killed"
    assert (news(it for it in sent if not it.variant) - received).total() <= unwritten
    assert received <= news(sent)
    restored = {beat.record.event.path for beat in _rows(rows, WatchRestored)}
    assert restored <= {path for (path,) in _details(entries, "watches")}
    told = Counter()
    for beat in _rows(rows, ClientDid):
        request = beat.record.event
        if request.outcome.is_unknown:
            answered = [
                it[2] for it in _details(entries, "replied") if it[1] == request.path
            ]
            assert "unknown" in answered or unwritten, beat
        elif request.by_server:
            told[request.op, request.path, request.outcome.name] += beat.times
    replies = Counter(it for it in _details(entries, "replied") if it[2] != "unknown")
    if told:  # a client of labctl records its own
        assert (told - replies).total() <= unwritten, told - replies
        # Java's client also gives this error by itself, when it has no connection.
        assert {result for *_, result in replies - told} <= {"NO_WATCHER"}, (
            replies - told
        )


def _check_faults(beats):
    began = [beat.record.event.fault for beat in _rows(beats, FaultSet)]
    ended = [beat.record.event.fault for beat in _rows(beats, FaultHealed)]
    assert Counter(began) == Counter(ended)
