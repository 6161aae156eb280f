"""Says that committed writes are gone, which Zab alone never lets happen."""

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import Spans, count, dropped_commits, union_spans
from node.zxid import show


def lost_writes_text(cluster: ClusterState) -> Text | None:
    """Name the committed transactions that serving servers have had to drop."""
    lost: Spans = ()
    for peer in cluster.alive():
        if peer.serving:
            lost = union_spans(lost, dropped_commits(peer.log, cluster.agreed))
    if not lost or cluster.bug_hidden:
        return None
    params = {
        "count": count(lost),
        "first": show(lost[0][0]),
        "last": show(lost[-1][1]),
    }
    return Text("transactions.lost", params)
