"""Parses links, groups and delays: `3->1`, `1,2 / 3`, `300ms±50ms`."""

import re
from collections.abc import Sequence
from typing import NamedTuple

from labctl.config.selectors import SelectableNode, select
from labctl.errors import NO_MATCH, USAGE, LabError
from labctl.system.durations import duration_error, parse_duration_ms

Link = tuple[int, int]  # sender, receiver


class Delay(NamedTuple):
    """A delay with jitter."""

    ms: int
    jitter_ms: int


def parse_delay(words: str) -> Delay:
    """Parse a delay such as `300ms` or `300ms±50ms`; `+-` is accepted for ±."""
    middle, sign, spread = words.replace("+-", "±").partition("±")
    delay = Delay(parse_duration_ms(middle), parse_duration_ms(spread))
    if not delay.ms or delay.jitter_ms > delay.ms or (sign and not spread):
        raise duration_error(words, "300ms, 300ms±50ms")
    return delay


def parse_links(word: str, nodes: Sequence[SelectableNode]) -> tuple[Link, ...]:
    """Return the directions that `3->1`, `3-1`, `leader->*` mean."""
    text = word.replace("→", "->").replace(" ", "")
    parts = text.split(",")
    mark = "->" if "->" in text else "-"
    if len(parts) > 1 and all(mark in part for part in parts):  # 2->1,2->3 or 1-2,3-4
        return tuple(
            sorted({one for part in parts for one in parse_links(part, nodes)})
        )
    both = re.fullmatch(r"([^<>]+?)(?:<->|-)([^<>-]+)", text)
    match = re.fullmatch(r"([^<>]+?)->([^<>]+)", text) or both
    if match is None:
        raise LabError.of("link.unknown", USAGE, hint="link.hint", words=word)
    senders, receivers = (_end(match[place], nodes) for place in (1, 2))
    pairs = {(a, b) for a in senders for b in receivers if a != b}
    if both and "->" not in text.replace("<->", ""):
        pairs |= {(b, a) for a, b in pairs}
    if not pairs:
        raise LabError.of("link.itself", NO_MATCH, hint="link.hint", words=word)
    return tuple(sorted(pairs))


def _end(word: str, nodes: Sequence[SelectableNode]) -> tuple[int, ...]:
    return select(["all" if word == "*" else word], nodes)


def parse_groups(
    words: Sequence[str], nodes: Sequence[SelectableNode]
) -> tuple[tuple[int, ...], ...]:
    """Return the groups of `1,2 / 3`; the rest joins the last.

    A single group is split from all other nodes; `rest` names them explicitly. Groups
    may overlap: a node in two of them can reach both.
    """
    parts = [part.split() for part in " ".join(words).split("/")]
    if not all(parts):
        raise LabError.of("group.none", USAGE, hint="group.hint")
    named = [None if part == ["rest"] else select(part, nodes) for part in parts]
    if len(named) == 1:
        named.append(None)
    spoken = {sid for group in named for sid in group or ()}
    others = tuple(sorted({node.sid for node in nodes} - spoken))
    place = named.index(None) if None in named else len(named) - 1
    named[place] = tuple(sorted({*(named[place] or ()), *others}))
    sides = tuple(group for group in named if group)
    if not links_between(sides):
        raise LabError.of("group.whole", NO_MATCH, hint="group.hint")
    return sides


def links_between(parts: Sequence[Sequence[int]]) -> tuple[Link, ...]:
    """Return the directions between nodes that share no group."""
    everyone = sorted({sid for part in parts for sid in part})
    return tuple(
        (a, b)
        for a in everyone
        for b in everyone
        if a != b and not any(a in part and b in part for part in parts)
    )


def format_groups(parts: Sequence[Sequence[int]]) -> str:
    """Format groups as on the command line."""
    return " / ".join(",".join(map(str, part)) for part in parts)
