"""Claims about what happened to another process, or about what happens next.

A server sees only its own connections, so these are checked against the other
server's events, and against the events that follow.
"""

from tests.labctl.core.narration.reasons.claims import claim

_INSTANT_MS = 20


def _other_node(c):
    """Return the server at the other end of the event's connection."""
    sid = c.event.leader if c.kind == "LeaderLost" else c.event.sid
    return c.facts.nodes[sid]


@claim("it exited")
def other_process_ended(c):
    return not _other_node(c).up


@claim("nothing is listening yet")
def other_process_has_not_started(c):
    return not _other_node(c).state


@claim(r"<N> is down\.")
def is_down(c, sid):
    return not c.facts.nodes[sid].up


@claim("it is already back")
def other_process_reconnected(c):
    return _other_node(c).up


@claim(": still a majority, it stays leader")
def keeps_leading(c):
    steps_down = any(
        (record.node, type(record.event).__name__) == (c.sid, "LeadershipLost")
        for record in c.facts.upcoming(_INSTANT_MS)
    )
    return c.event.have >= c.facts.majority and not steps_down


@claim(r"f<#> \(.+\) cuts <N> off from <L>")
def fault_cuts_off(c, number, sid, others):
    is_blocked = not any(c.facts.can_exchange_votes(sid, other) for other in others)
    return is_blocked and fault_is_between(c, number, sid, others)


@claim(r"f<#> \(.+\) is active between <N> and <L>")
def fault_is_between(c, number, sid, others):
    fault = c.facts.faults.get(f"f{number}")
    ends = [set(map(int, link.split(">"))) for link in fault.links] if fault else []
    expected = {end for pair in ends if sid in pair for end in pair} - {sid}
    return others == expected


@claim("^Not running: <L>")
def are_down(c, sids):
    return sids == {sid for sid in c.facts.voters if not c.facts.nodes[sid].up}


@claim("^Paused: <L>")
def are_paused(c, sids):
    return sids == {sid for sid in c.facts.voters if c.facts.nodes[sid].paused}


@claim(r"f<#> \(.+\) is active, and affects <L>")
def fault_affects(c, number, sids):
    fault = c.facts.faults.get(f"f{number}")
    return fault is not None and sids == {*fault.nodes}


@claim("; still joining: <L>")
def are_joining(c, sids):
    return sids <= c.facts.running() and not any(c.facts.nodes[s].serving for s in sids)
