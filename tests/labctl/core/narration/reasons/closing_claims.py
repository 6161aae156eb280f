"""The claims of a command's closing lines: its outcome, each side, and the quorum."""

from tests.labctl.core.narration.reasons.claims import claim, no_quorum, quorum

# The catalog keys of closing lines begin with one of these.
CLOSING_KEYS = ("outcome.", "verdict.", "side.", "partial.", "short.spare")


def _serving_under(c, leader):
    nodes = (c.facts.nodes[sid] for sid in c.facts.running())
    return {node.sid for node in nodes if node.serving and node.leader == leader}


def _largest_service(c):
    """Return the greatest number of voters that serve under one leader."""
    groups = (_serving_under(c, leader) for leader in c.facts.leaders())
    return max((len(group & c.facts.voters) for group in groups), default=0)


def _led_before(c, leader, epoch=None):
    before = c.facts.leaders_before_command
    return leader in before and epoch in (None, before[leader])


@claim(r"quorum: yes \(<#>/<#> voters\) · leader <N> · epoch <#>")
def quorum_line(c, count, voters, leader, epoch):
    serving = c.facts.acknowledgers(leader)
    if c.facts.need != c.facts.majority:
        serving = _serving_under(c, leader) & c.facts.voters
    sizes_match = (count, voters) == (len(serving), len(c.facts.voters))
    return sizes_match and quorum(c, leader, epoch)


@claim(r"\(<#>/<#> voters serving, need <#>\)")
def too_few_serve(c, count, voters, need):
    expected = (_largest_service(c), len(c.facts.voters), c.facts.majority)
    return (count, voters, need) == expected and no_quorum(c)


@claim(r"\(<#>/<#> voters serving, at most <#> under one leader;")
def serve_under_several_leaders(c, count, voters, most):
    return serve_under_a_changed_rule(c, count, voters) and most == _largest_service(c)


@claim(r"\(<#>/<#> voters serving;")
def serve_under_a_changed_rule(c, count, voters):
    running = c.facts.running() & c.facts.voters
    serving = [sid for sid in running if c.facts.nodes[sid].serving]
    return (count, voters) == (len(serving), len(c.facts.voters))


@claim("The service can survive the failure of <#> voters?")
def has_spare_voters(c, spare):
    running = c.facts.running()
    for fault in c.facts.faults.values():
        links = [{*map(int, link.split(">"))} for link in fault.links]
        places = links or [{sid} for sid in fault.nodes]
        if fault.kind != "clock" and any(place <= running for place in places):
            return False
    return spare == _largest_service(c) - c.facts.majority > 0


@claim(
    "No voter to spare: one more failure stops the service",
    "No voter to spare: the leader needs every follower that it still has",
    "No voter to spare for now",
)
def has_no_spare_voter(c):
    return _largest_service(c) == c.facts.majority


@claim(r"f<#> \(.+\) ends by itself")
def fault_is_timed(c, number):
    fault = c.facts.faults.get(f"f{number}")
    return fault is not None and fault.for_ms > 0


@claim("New leader: <N> → <N>, epoch <#> → <#>")
def leader_changed(c, old, new, old_epoch, epoch):
    return old != new and _led_before(c, old, old_epoch) and quorum(c, new, epoch)


@claim("<N> leads again, epoch <#> → <#>")
def leads_again(c, sid, old_epoch, epoch):
    is_newer = _led_before(c, sid, old_epoch) and epoch > old_epoch
    return is_newer and quorum(c, sid, epoch)


@claim("^<N> leads, epoch <#>")
def leads_now(c, sid, epoch):
    return quorum(c, sid, epoch)


@claim("No election: <N> stays the leader")
def nobody_voted(c, sid):
    return not c.facts.voted_since_command and stays_leader(c, sid)


@claim("<N> stays leader in epoch <#>")
def stays_leader(c, sid, epoch=None):
    epoch = epoch or c.facts.nodes[sid].epoch
    return _led_before(c, sid, epoch) and quorum(c, sid, epoch)


@claim(": the servers that were LOOKING have joined it")
def nobody_is_looking(c):
    return all(c.facts.nodes[sid].serving for sid in c.facts.running())


@claim(", but without <L>")
def are_left_out(c, sids):
    leader = max(c.facts.leaders(), key=lambda sid: c.facts.nodes[sid].epoch, default=0)
    return sids == c.facts.running() - _serving_under(c, leader)


@claim("^No leader: ", "none can serve")
def has_no_leader(c):
    return no_quorum(c)


@claim("<#> of <#> voters up, need <#>", "<#> of <#> voters up[;,]")
def voters_up(c, count, voters, need=None):
    facts = c.facts
    expected = (len(facts.running() & facts.voters), len(facts.voters), facts.need)
    return (count, voters, need or facts.need) == expected


@claim("; they must also reach each other and agree")
def enough_are_up(c):
    return c.facts.is_quorum(c.facts.running())


@claim("^<L>: <#> of <#> voters, need <#>")
def is_one_side(c, sids, count, voters, need):
    facts = c.facts
    others = facts.running() - sids
    is_apart = all(facts.is_cut(a, b) for a in sids for b in others)
    expected = (len(sids & facts.voters), len(facts.voters), facts.need)
    return is_apart and sids <= facts.running() and (count, voters, need) == expected


def _side(c):
    names = c.text.partition(":")[0].split(", ")
    return {int(name[1:]) for name in names}


@claim(": serves, <N> leads epoch <#>")
def side_serves(c, leader, epoch):
    return quorum(c, leader, epoch) and _side(c) == _serving_under(c, leader)


@claim(": looks for a leader, serves nobody")
def side_is_looking(c):
    nodes = [c.facts.nodes[sid] for sid in _side(c)]
    return not any(node.serving for node in nodes)


@claim("^<L>: a fault blocks the way to the leader, <N>")
def are_outside(c, sids, leader):
    outside = c.facts.running() - _serving_under(c, leader)
    return bool(c.facts.faults) and sids <= outside and leader in c.facts.leaders()
