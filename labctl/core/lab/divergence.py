"""The running servers whose data differs from their leader's, by their own account."""

from collections.abc import Collection, Mapping, Sequence
from typing import TYPE_CHECKING

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.lab.status import NodeView
from labctl.core.runtimes.base import Runtime
from node.zxid import show

if TYPE_CHECKING:  # `status` usually needs no events, which take long to import
    from labctl.core.events.cluster_state import ClusterState
    from labctl.core.narration.why import Reason
    from node.events.events import Record


def mismatches(runtime: Runtime, views: Sequence[NodeView]) -> dict[int, int]:
    """Return, by server, the zxid since which its digest is not the leader's."""
    found = {}
    for view in views:
        if view.answer is None:
            continue
        zxid = view.answer.diverged_at
        # `srvr` does not say, but the log or the events do.
        if not view.answer.is_from_admin_server:
            zxid = _recorded_mismatch(runtime, view.node.sid)
        if zxid is not None:
            found[view.node.sid] = zxid
    return found


def _recorded_mismatch(runtime: Runtime, sid: int) -> int | None:
    from labctl.core.events.divergence import recorded_mismatches  # it loads all events

    return recorded_mismatches(records_of(runtime, sid)).get(sid)


def records_of(runtime: Runtime, sid: int) -> Sequence["Record"]:
    """Return one server's events so far, with its writes condensed."""
    from labctl.core.events.recording import parse_condensed  # these load all events
    from labctl.core.runtimes.java.streams import history

    try:
        return parse_condensed("", history(runtime, sid)).records
    except LabError:  # a cluster may refuse the log of a server that answers
        return ()


def mismatch_texts(
    found: Mapping[int, int], selected: Collection[int], serving: Sequence[int]
) -> list[Text]:
    """Describe the selected servers' mismatches, and how to compare with another."""
    sids = sorted(sid for sid in found if sid in selected)
    texts = [Text("diverged", {"sid": sid, "zxid": show(found[sid])}) for sid in sids]
    others = [sid for sid in serving if sid not in found]
    if sids and others:
        texts.append(Text("diverged.next", {"sid": sids[0], "other": f"{others[0]}"}))
    return texts


def with_mismatches(
    reason: "Reason", cluster: "ClusterState", found: Mapping[int, int]
) -> "Reason":
    """Add to an answer of `why` the mismatch of its server, or all of the lab's."""
    selected = cluster.peers if reason.sid is None else [reason.sid]
    serving = [peer.sid for peer in cluster.alive() if peer.serving]
    texts = mismatch_texts(found, selected, serving)
    return reason._replace(failures=(*reason.failures, *texts))
