"""Finds what the active faults do to the writes that still commit."""

from collections.abc import Iterator

from labctl.core.events.lab_events import FaultSet
from labctl.core.events.verdict.ensemble import Ensemble, distinct
from labctl.core.events.verdict.findings import (
    Caveat,
    ClientsHindered,
    SlowCommits,
    SlowHandshakes,
    Uncounted,
)

_NOTICEABLE_MS = 1000  # a slower write is worth a remark
_HANDSHAKE_TIMEOUT_S = 10  # as in node/clients/service.py


def find_caveats(ensemble: Ensemble, leader: int) -> Iterator[Caveat]:
    """Yield the caveats on the writes that this leader commits."""
    contact = ensemble.in_contact(leader)
    left_out = tuple(
        sid
        for sid in ensemble.backers(leader)
        if sid not in contact and not ensemble.is_unplugged(sid)
    )
    if left_out:
        causes = (f for sid in left_out for f in ensemble.keeping_out(leader, sid))
        yield Uncounted(left_out, distinct(causes))
    if not ensemble.filling_disk(leader):  # else it exits at the next write
        ms, faults = _commit_delay(ensemble, leader)
        if ms >= _NOTICEABLE_MS:
            yield SlowCommits(leader, ms, distinct(faults))
        if ms >= _HANDSHAKE_TIMEOUT_S * 1000:
            yield SlowHandshakes(_HANDSHAKE_TIMEOUT_S)
    if faults := [f for f in ensemble.faults if f.what.effect.hinders_clients]:
        yield ClientsHindered(distinct(faults))


def write_ms(ensemble: Ensemble, leader: int) -> dict[int, int]:
    """Return how long faults may make a write take, by the server that gets it.

    A learner adds a round trip: its request, and the leader's commit.
    """
    commit_ms, _ = _commit_delay(ensemble, leader)
    times_ms = {}
    for server in ensemble.alive:
        if server.serving and not ensemble.keeping_out(leader, server.sid):
            own_ms, _ = ensemble.ack_delay(leader, server.sid)
            if server.sid == leader:  # its disk works while it waits for the others
                times_ms[leader] = max(commit_ms, own_ms)
            else:
                times_ms[server.sid] = commit_ms + own_ms
    return times_ms


def _commit_delay(ensemble: Ensemble, leader: int) -> tuple[int, list[FaultSet]]:
    """Return the ACK delay of the voter that completes the fastest quorum."""
    contact = ensemble.in_contact(leader)
    delays = {sid: ensemble.ack_delay(leader, sid) for sid in contact}
    acknowledged = []
    for sid in sorted(contact, key=lambda sid: delays[sid]):
        acknowledged.append(sid)
        if ensemble.is_enough(acknowledged):
            return delays[sid]
    return 0, []
