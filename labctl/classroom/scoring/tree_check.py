"""The check `tree`: counts the znodes that a lab's recording ends with."""

from collections.abc import Mapping, Sequence
from typing import Any

from labctl.classroom.exercises.matching import field_matches, value_matches
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.trees import Stat, final_znodes
from node.events.client_events import HIDDEN, ClientDid
from node.events.events import Record
from node.wire.txn_changes import OMITTED_DATA


def matching_znodes(
    spec: Mapping[str, Any], records: Sequence[Record], cluster: ClusterState
) -> list[str] | None:
    """Return the paths that a check counts; None if the recording cannot tell."""
    znodes, unknown_roots = final_znodes(records, cluster)
    if any(_may_reach(spec["path"], root) for root in unknown_roots):
        return None
    found = {
        path: stat
        for path, stat in znodes.items()
        if field_matches("path", spec["path"], path) and path != "/"
        if spec.get("ephemeral", bool(stat.owner)) == bool(stat.owner)
    }
    if "value" not in spec:
        return list(found)
    written = _values_by_zxid(records)
    values = {path: _value(stat, written) for path, stat in found.items()}
    if any(value.endswith(HIDDEN) for value in values.values()):
        return None
    return [
        path for path, value in values.items() if value_matches(spec["value"], value)
    ]


def _may_reach(pattern: str, root: str) -> bool:
    """Return whether a pattern can match this znode, or one below it."""
    prefix, star, _ = pattern.partition("*")
    is_below = f"{prefix}/".startswith(f"{root.rstrip('/')}/")
    return is_below or bool(star and root.startswith(prefix))


def _values_by_zxid(records: Sequence[Record]) -> dict[int, str]:
    requests = (it.event for it in records if isinstance(it.event, ClientDid))
    return {it.zxid: it.value for it in requests if it.op in ("create", "set")}


def _value(stat: Stat, written: Mapping[int, str]) -> str:
    """Return a znode's data. If it is long, only the request that wrote it has it."""
    return written.get(stat.mzxid, HIDDEN) if stat.data == OMITTED_DATA else stat.data
