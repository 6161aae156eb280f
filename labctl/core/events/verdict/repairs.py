"""Finds a few steps after which a quorum runs and can reach each other."""

from labctl.core.events.lab_events import silent_host_of
from labctl.core.events.verdict.absences import may_defeat_any_election
from labctl.core.events.verdict.ensemble import Ensemble, lies_between
from labctl.core.events.verdict.findings import (
    Hindered,
    Repair,
    SilentLeader,
    Stall,
    Wait,
)


def find_repair(ensemble: Ensemble, wait: Wait | None) -> Repair:
    """Add voters to the running ones until they are enough, and connect them all."""
    present = set(ensemble.running)
    if isinstance(wait, Stall):  # nobody has given up on the paused ones yet
        present |= {sid for sid, server in ensemble.voters.items() if server.paused}
    needed = _completed(ensemble, present)
    if needed is None:
        return Repair()  # the files count on voters that no command can bring
    connected = needed | {wait.leader} if isinstance(wait, SilentLeader) else needed

    heal = list(ensemble.obstacles(connected))
    if needed != present:  # they have to elect a leader
        hazards = filter(may_defeat_any_election, ensemble.faults)
        heal += [fault.fault for fault in hazards if lies_between(fault, needed)]
    if not heal and isinstance(wait, Hindered):
        heal = [fault.fault for fault in wait.faults]

    # No command brings back a host that has fallen silent.
    silences = [
        fault
        for fault in ensemble.faults
        if silent_host_of(fault) and fault.nodes[0] in connected
    ]
    lasting = {fault.fault for fault in silences}
    lost = {fault.nodes[0] for fault in silences}
    servers = [ensemble.voters[sid] for sid in sorted(needed)]
    return Repair(
        resume=tuple(server.sid for server in servers if server.paused),
        heal=tuple(fault for fault in dict.fromkeys(heal) if fault not in lasting),
        start=tuple(s.sid for s in servers if not s.up and s.sid not in lost),
        hosts=tuple(dict.fromkeys(map(silent_host_of, silences))),
    )


def _completed(ensemble: Ensemble, present: set[int]) -> set[int] | None:
    """Return these voters and the easiest others that make a quorum, if any do."""
    needed = set(present)

    def effort(sid: int) -> tuple[int, bool, int]:
        obstacles = ensemble.obstacles({*needed, sid})
        return len(obstacles), not ensemble.voters[sid].up, sid

    added = []
    while not ensemble.is_enough(needed):
        absent = ensemble.voters.keys() - needed
        if not absent:
            return None
        easiest = min(absent, key=effort)
        added.append(easiest)
        needed.add(easiest)
    for sid in added:  # with groups and weights, some add nothing
        if ensemble.is_enough(needed - {sid}):
            needed.remove(sid)
    return needed
