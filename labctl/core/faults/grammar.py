"""Parse links, groups and delays: `3->1`, `1,2 / 3`, `300ms±50ms`."""

import re
from collections.abc import Sequence

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.system.durations import duration_error, parse_duration_ms
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.events.fault_kinds import Delay

MESSAGE_TYPES = (
    "NOTIFICATION FOLLOWERINFO OBSERVERINFO LEADERINFO ACKEPOCH DIFF TRUNC SNAP"
    " NEWLEADER UPTODATE PROPOSAL ACK COMMIT INFORM PING REVALIDATE SYNC REQUEST"
).split()
Link = tuple[int, int]  # sender, receiver


def parse_delay(argument: str) -> Delay:
    """Parse a delay such as `300ms` or `300ms±50ms`; `+-` is accepted for ±."""
    base, sign, jitter = argument.replace("+-", "±").partition("±")
    delay = Delay(parse_duration_ms(base), parse_duration_ms(jitter))
    if not delay.ms or delay.jitter_ms > delay.ms or (sign and not jitter):
        raise duration_error(argument, "300ms, 300ms±50ms")
    return delay


def parse_links(argument: str, nodes: Sequence[SelectableNode]) -> tuple[Link, ...]:
    """Parse `3->1`, `3-1` or `leader->*` into one-way links."""
    text = argument.replace("→", "->").replace(" ", "")
    parts = text.split(",")
    separator = "->" if "->" in text else "-"
    if len(parts) > 1 and all(separator in part for part in parts):  # as in 1-2,3-4
        links = {link for part in parts for link in parse_links(part, nodes)}
        return tuple(sorted(links))
    two_way_match = re.fullmatch(r"([^<>]+?)(?:<->|-)([^<>-]+)", text)
    match = re.fullmatch(r"([^<>]+?)->([^<>]+)", text) or two_way_match
    if match is None:
        raise LabError.of("link.unknown", USAGE, hint="link.hint", words=argument)
    senders, receivers = (_endpoints(match[group], nodes) for group in (1, 2))
    pairs = {(a, b) for a in senders for b in receivers if a != b}
    if two_way_match and "->" not in text.replace("<->", ""):
        pairs |= {(b, a) for a, b in pairs}
    if not pairs:
        raise LabError.of("link.itself", NO_MATCH, hint="link.hint", words=argument)
    return tuple(sorted(pairs))


def _endpoints(selector: str, nodes: Sequence[SelectableNode]) -> tuple[int, ...]:
    return select(["all" if selector == "*" else selector], nodes)


def parse_groups(
    args: Sequence[str], nodes: Sequence[SelectableNode]
) -> tuple[tuple[int, ...], ...]:
    """Parse `1,2 / 3` into groups; unlisted nodes join the last group.

    A single group is split from all other nodes; `rest` names them explicitly. Groups
    may overlap: a node in two of them can reach both.
    """
    parts = [part.split() for part in " ".join(args).split("/")]
    if not all(parts):
        raise LabError.of("group.none", USAGE, hint="group.hint")
    groups = [None if part == ["rest"] else select(part, nodes) for part in parts]
    if len(groups) == 1:
        groups.append(None)
    listed_sids = {sid for group in groups for sid in group or ()}
    others = tuple(sorted({node.sid for node in nodes} - listed_sids))
    rest_index = groups.index(None) if None in groups else len(groups) - 1
    groups[rest_index] = tuple(sorted({*(groups[rest_index] or ()), *others}))
    sides = tuple(group for group in groups if group)
    if not links_between(sides):
        raise LabError.of("group.whole", NO_MATCH, hint="group.hint")
    return sides


def links_between(parts: Sequence[Sequence[int]]) -> tuple[Link, ...]:
    """Return the one-way links between nodes that share no group."""
    sids = sorted({sid for part in parts for sid in part})
    return tuple(
        (a, b)
        for a in sids
        for b in sids
        if a != b and not any(a in part and b in part for part in parts)
    )


def parse_message_type(argument: str) -> str:
    """Validate a message type and return its name; `fle` means NOTIFICATION."""
    name = "NOTIFICATION" if argument.lower() in ("fle", "vote") else argument.upper()
    if name not in MESSAGE_TYPES:
        params = {"word": argument, "known": " ".join(MESSAGE_TYPES)}
        raise LabError.of("message.unknown", USAGE, "message.hint", **params)
    return name
