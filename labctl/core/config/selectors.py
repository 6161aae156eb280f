"""Node selectors: `2`, `1,3`, `leader`, `followers`, `follower:1`, `not:2`, `all`.

`!2` is short for `not:2`, in shells where ! is not special.

A selector is resolved once, against the nodes' current state, and labctl prints the
result. There is no default selection.
"""

import difflib
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, NamedTuple

from labctl.base.errors import NO_MATCH, USAGE, BadTarget, LabError, UnknownNode
from labctl.base.i18n.text import Text

if TYPE_CHECKING:
    from labctl.core.events.cluster_state import ClusterState


class SelectableNode(NamedTuple):
    """The properties of a node that a selector can match."""

    sid: int
    voter: bool
    up: bool
    state: str  # LOOKING | FOLLOWING | LEADING | OBSERVING, or "" if unknown


def selectable_nodes(cluster: "ClusterState") -> list[SelectableNode]:
    """Return a recorded cluster's nodes in the form that selectors match."""
    return [
        SelectableNode(peer.sid, peer.voter, peer.up, peer.state)
        for peer in cluster.peers.values()
    ]


_ROLE_PREDICATES: Mapping[str, Callable[[SelectableNode], bool]] = {
    "leader": lambda node: node.up and node.state == "LEADING",
    "follower": lambda node: node.up and node.state == "FOLLOWING",
    "observer": lambda node: not node.voter,
    "voter": lambda node: node.voter,
    "up": lambda node: node.up,
    "down": lambda node: not node.up,
    "all": lambda _node: True,
}

_ID_RANGE = re.compile(r"n?(\d+)(?:-n?(\d+))?")
_SINGLE_TERM = r"(n?\d+(-n?\d+)?|leader|[a-z]+:\d+)"
_SINGLE = re.compile(rf"{_SINGLE_TERM}(,{_SINGLE_TERM})*")  # 2, 1-3, leader, follower:1


def select(
    selectors: Sequence[str],
    nodes: Sequence[SelectableNode],
    hint: Callable[[Text], None] | None = None,
) -> tuple[int, ...]:
    """Return the ids that the selectors match, ascending.

    Selectors of single nodes form a union (`stop 1 3`, `kill leader follower:1`), as do
    comma lists; selectors of a kind of node intersect (`start voters down`). An empty
    selector is a usage error; one without a match has its own exit code. `hint` is
    called if `follower` or `observer`, which read like one node, select several.
    """
    if not selectors:
        raise BadTarget.of("target.none", USAGE, hint="target.hint")
    specific = [selector for selector in selectors if _SINGLE.fullmatch(selector)]
    terms = ",".join(selectors).split(",")
    for term in terms:
        if _SINGLE.fullmatch(term) and not _match_term(term, nodes):
            raise _no_match_error([term], nodes)
    groups = [",".join(specific)] if specific else []
    groups += [selector for selector in selectors if selector not in specific]
    target_sids = {node.sid for node in nodes}
    for group in groups:
        target_sids &= _match_terms(group.split(","), nodes)
    if not target_sids:
        raise _no_match_error(selectors, nodes)
    for role in ("follower", "observer"):
        sids = frozenset(target_sids & _match_role(role, nodes))
        if hint and role in terms and len(sids) > 1:
            hint(Text("target.several", {"role": role, "nodes": sids}))
    return tuple(sorted(target_sids))


def is_node_selector(word: str) -> bool:
    """Return whether a single word selects nodes, as `n2` and `leader` do."""
    is_role = word.removesuffix("s") in _ROLE_PREDICATES
    return is_role or bool(_ID_RANGE.fullmatch(word))


def _match_terms(terms: Iterable[str], nodes: Sequence[SelectableNode]) -> set[int]:
    return {sid for term in terms for sid in _match_term(term.strip(), nodes)}


def _match_term(term: str, nodes: Sequence[SelectableNode]) -> set[int]:
    all_sids = {node.sid for node in nodes}
    if match := re.fullmatch(r"(?:!|not:)(.+)", term):
        return all_sids - _match_term(match[1], nodes)
    if span := _ID_RANGE.fullmatch(term):
        first, last = int(span[1]), int(span[2] or span[1])
        ids = set(range(first, min(last, 255) + 1))
        if not ids or not ids <= all_sids:
            raise unknown_id_error(term, tuple(all_sids))
        return ids
    return _match_role(term, nodes)


def _match_role(term: str, nodes: Sequence[SelectableNode]) -> set[int]:
    name, colon, position = term.partition(":")
    if name == "client" and position.isalnum():
        raise BadTarget.of("target.client", USAGE, term=term)
    matches = _ROLE_PREDICATES.get(name) or _ROLE_PREDICATES.get(name.removesuffix("s"))
    if matches is None or (colon and not position.isdecimal()):
        similar = tuple(difflib.get_close_matches(name, _ROLE_PREDICATES, n=1))
        key = "target.unknown.near" if similar else "target.unknown"
        raise BadTarget.of(key, USAGE, hint="target.hint", term=term, names=similar)
    sids = sorted(node.sid for node in nodes if matches(node))
    if colon:
        sids = sids[int(position) - 1 : int(position)] if int(position) else []
    return set(sids)


def unknown_id_error(term: int | str, sids: tuple[int, ...]) -> LabError:
    """Return the error for an id that is not among the lab's."""
    params = {"term": term, "nodes": sids}
    return UnknownNode.of("target.unknown-id", NO_MATCH, "target.hint", **params)


def _no_match_error(
    selectors: Sequence[str], nodes: Sequence[SelectableNode]
) -> LabError:
    params = {"words": " ".join(selectors), "up": tuple(n.sid for n in nodes if n.up)}
    has_leader = any(_ROLE_PREDICATES["leader"](node) for node in nodes)
    if "leader" in selectors and not has_leader:
        return BadTarget.of("target.no-leader", NO_MATCH, "target.hint", **params)
    return BadTarget.of("target.empty", NO_MATCH, "target.hint", **params)
