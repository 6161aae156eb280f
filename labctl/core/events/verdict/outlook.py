"""Finds the forecasts that a fault may overturn, because it is about to end.

A verdict describes the present, but some of its findings are told as forecasts: that
followers will give up, or how long a write will take. Each is worked out again for the
best case after a fault's end, in which the servers that it kept out are back at once.
"""

from collections.abc import Callable, Iterator, Sequence
from math import inf

from labctl.core.events.lab_events import FaultSet
from labctl.core.events.states import FOLLOWING, LEADING
from labctl.core.events.timed_faults import Ending
from labctl.core.events.verdict import patience
from labctl.core.events.verdict.caveats import find_caveats
from labctl.core.events.verdict.ensemble import Ensemble
from labctl.core.events.verdict.findings import (
    HeldWrites,
    Outlook,
    SilentFollowers,
    SilentLeader,
    SlowCommits,
    SlowHandshakes,
    SlowWrites,
    Wait,
)
from labctl.core.events.verdict.stalls import find_stall

_TICK_S = 2  # a server may notice a timeout this much later
# A write that is lost, or that meets a full disk, does its harm at once.
_WAITING_STALLS = (SilentLeader, SilentFollowers, HeldWrites, SlowWrites)


def find_outlook(
    ensemble: Ensemble, wait: Wait | None, endings: Sequence[Ending]
) -> Outlook:
    """Return, for each forecast, the first fault whose end may overturn it."""
    if not endings:
        return Outlook()
    if isinstance(wait, _WAITING_STALLS):
        limit_s = patience.sync_limit_s(ensemble, wait) + _TICK_S
        stall = _first_change(ensemble, wait.leader, endings, limit_s, find_stall)
        return Outlook(stall=stall)
    leader = ensemble.committer()
    return Outlook() if leader is None else _of_service(ensemble, leader, endings)


def _of_service(ensemble: Ensemble, leader: int, endings: Sequence[Ending]) -> Outlook:
    def first_change(
        within_s: float, forecast: Callable[[Ensemble], object]
    ) -> FaultSet | None:
        return _first_change(ensemble, leader, endings, within_s, forecast)

    def voter_counts(servers: Ensemble) -> tuple[int, int]:
        return len(servers.running), len(servers.in_contact(leader))

    def commit_ms(servers: Ensemble) -> list[int]:
        caveats = find_caveats(servers, leader)
        return [caveat.ms for caveat in caveats if isinstance(caveat, SlowCommits)]

    def refuses_sessions(servers: Ensemble) -> bool:
        return any(isinstance(c, SlowHandshakes) for c in find_caveats(servers, leader))

    outlook = Outlook(spare=first_change(inf, voter_counts))
    for caveat in find_caveats(ensemble, leader):
        if isinstance(caveat, SlowCommits):
            # A new client's first write comes after the one that opens its session.
            ending = first_change(2 * caveat.ms / 1000, commit_ms)
            outlook = outlook._replace(slow_commits=ending)
        elif isinstance(caveat, SlowHandshakes):
            ending = first_change(caveat.seconds, refuses_sessions)
            outlook = outlook._replace(slow_handshakes=ending)
    return outlook


def _first_change(
    ensemble: Ensemble,
    leader: int,
    endings: Sequence[Ending],
    within_s: float,
    forecast: Callable[[Ensemble], object],
) -> FaultSet | None:
    """Return the first fault that ends in this time, and changes the forecast."""
    present = forecast(ensemble)
    for left_s, fault in endings:
        if left_s > within_s:
            break
        ensemble = _best_case_after(ensemble, fault, leader)
        if forecast(ensemble) != present:
            return fault
    return None


def _best_case_after(ensemble: Ensemble, ended: FaultSet, leader: int) -> Ensemble:
    """Return the ensemble without a fault, and with its servers under this leader."""
    servers = dict(ensemble.servers)
    for sid in _kept_out_by(ensemble, ended):
        state = LEADING if sid == leader else FOLLOWING
        servers[sid] = servers[sid]._replace(
            paused=False, serving=True, state=state, leader=leader
        )
    faults = [fault for fault in ensemble.faults if fault.fault != ended.fault]
    return Ensemble(servers.values(), ensemble.quorum, faults, ensemble.rule)


def _kept_out_by(ensemble: Ensemble, fault: FaultSet) -> Iterator[int]:
    is_pause = fault.what.effect.freezes
    is_hindrance = any(other.fault == fault.fault for other in ensemble.hindrances)
    for server in ensemble.servers.values():
        is_hindered = is_hindrance and server.is_running and not server.serving
        if server.sid in fault.nodes and (is_hindered or (is_pause and server.paused)):
            yield server.sid
