"""The claims about a quorum by groups and weights, which no number describes."""

import re

from tests.labctl.core.narration.reasons.claims import (
    claim,
    count_matches,
    counted_and_eligible,
    is_confirmed,
    remaining,
)
from tests.labctl.core.narration.reasons.closing_claims import (
    is_one_side,
    too_few_serve,
)

_RULE = "a majority by groups and weights"


def _counted(c):
    """Return the servers that a count by groups must name."""
    if c.kind == "LearnerLost":
        return {c.sid, *c.node.connected} & c.facts.voters
    return counted_and_eligible(c)[0]


def _numbers(pattern, text):
    return {int(number) for number in re.search(pattern, text)[1].split(", ")}


def _describes(c, sids, won, need, groups):
    total = len(c.facts.groups)
    return (won, need, groups) == (c.facts.groups_won(sids), total // 2 + 1, total)


@claim(r"<N> reaches <L>(?=: no majority in any group|: more than half of group)")
def reaches_too_little_weight(c, sid, reached):
    running = c.facts.running() & c.facts.voters
    expected = {voter for voter in running if c.facts.can_exchange_votes(sid, voter)}
    return reached == expected and not c.facts.is_quorum(reached)


@claim(r"<L>(?=: no majority in any group|: more than half of group)")
def names_the_counted_servers(c, sids):
    return sids == _counted(c)


def _named(c):
    names = re.search(r"(n\d+(?:, n\d+)*): (?:no majority in|more than half)", c.text)
    return {int(name[1:]) for name in names[1].split(", ")}


@claim(r": more than half of group [\d, ]+; <#> of <#> groups, need <#>")
def wins_groups(c, count, groups, need):
    won = _numbers(r"of group ([\d, ]+);", c.text)
    return count == len(won) and _describes(c, _named(c), won, need, groups)


@claim(": no majority in any group; need <#> of <#> groups")
def wins_no_group(c, need, groups):
    return _describes(c, _named(c), set(), need, groups)


@claim(r"groups \d.*: <#> of <#> decide, each by more than half.*")
def describes_the_groups(c, need, groups):
    members = {
        int(number): {int(name[1:]) for name in names.split(", ")}
        for number, names in re.findall(r"(\d+) \(([^)]*)\)", c.text)
    }
    weights = {int(s): int(n) for s, n in re.findall(r"n(\d+): (\d+)", c.text)}
    stated = {n: {s: weights.get(s, 1) for s in sids} for n, sids in members.items()}
    stated = {n: group for n, group in stated.items() if any(group.values())}
    return stated == c.facts.groups and _describes(c, (), set(), need, groups)


@claim("It has a majority in more than half of the groups")
def is_elected_by_groups(c):
    counted, eligible = counted_and_eligible(c)
    return c.facts.is_quorum(counted & eligible)


@claim(r"No leader for <L>\. It takes a majority in more than half of the groups")
def side_lacks_weight(c, sids):
    all_looking = all(c.facts.nodes[sid].state == "LOOKING" for sid in sids)
    return all_looking and not c.facts.is_quorum(sids)


@claim(f"<#> of <#> remain, need {_RULE}")
def remaining_with_weights(c, count, voters):
    return counts_by_groups(c) and remaining(c, count, voters, c.event.need)


@claim(f"<#> of <#>: <L>; need {_RULE}")
def counted_with_weights(c, count, voters, sids):
    return counts_by_groups(c) and count_matches(c, count, voters, sids, c.event.need)


@claim(f"<N> was already the leader: <#> servers? reported so, {_RULE}")
def is_confirmed_by_groups(c, leader, count):
    decision = c.election.decision
    is_quorum = c.facts.is_quorum(decision.votes)
    return is_quorum and is_confirmed(c, leader, count, decision.need)


@claim(rf"\(<#>/<#> voters serving, need {_RULE}\)")
def too_little_weight_serves(c, count, voters):
    return too_few_serve(c, count, voters, None)


@claim(f"^<L>: <#> of <#> voters, (?:but need )?{_RULE}")
def is_one_weighted_side(c, sids, count, voters):
    has_enough = c.facts.is_quorum(sids)
    is_stated = has_enough or "but need" in c.text
    return is_stated and is_one_side(c, sids, count, voters, None)


@claim(_RULE)
def counts_by_groups(c):
    return bool(c.facts.groups)
