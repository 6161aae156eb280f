"""`do -v`: the PROPOSAL, ACKs and COMMIT of a write, from the servers' events."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from labctl.base.console.line import PROTOCOL, WIRE, Line
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.clients.execute import CommandResult, follows_zab
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import spans_contain
from labctl.core.events.order import causal_order
from labctl.core.events.states import LEADING
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from node.events.events import Record, TxnsCommitted, TxnsLogged, TxnsProposed
from node.events.service_events import ReplicationCodeStep
from node.zxid import show

_STEPS = (TxnsProposed, TxnsLogged, TxnsCommitted, ReplicationCodeStep)
_LAGGING_SERVER_S = 1.0  # the reply does not wait for every server, so we do


@contextmanager
def showing_write_steps(lab: OpenLab) -> Iterator[list[CommandResult]]:
    """Yield a list for a command's results; afterwards, narrate its writes if asked.

    If the command gets no reply, this shows how far all writes have come.
    """
    results: list[CommandResult] = []
    if lab.console.level not in (PROTOCOL, WIRE):
        yield results
        return
    lines: dict[Record, Line] = {}

    def keep(line: Line, record: Record | None) -> None:
        if record and isinstance(record.event, _STEPS):
            lines[record] = line

    with lab.monitor(keep) as monitor:
        try:
            yield results
        except LabError:
            monitor.narrate_pending()
            _print_steps(lab, monitor.cluster, lines)
            raise
        writes = [result for result in results if result.command.writes]
        zxids = [write.call.zxid for write in writes if not write.is_expired]
        if zxids:
            _collect_steps(lab, monitor, max(zxids))
            own = {r: line for r, line in lines.items() if _concerns(r, zxids)}
            _print_steps(lab, monitor.cluster, own)


def _collect_steps(lab: OpenLab, monitor: EventMonitor, zxid: int) -> None:
    def is_committed_everywhere(cluster: ClusterState) -> bool:
        return all(
            spans_contain(peer.log.committed, zxid)
            for peer in cluster.alive()
            if peer.serving and peer.sid not in lab.topology.java
        )

    if not clock.current_virtual():  # there, waiting would change the run
        monitor.until(is_committed_everywhere, _LAGGING_SERVER_S)
    monitor.narrate_pending()


def _concerns(record: Record, zxids: Sequence[int]) -> bool:
    return any(record.event.first <= zxid <= record.event.last for zxid in zxids)


def _print_steps(
    lab: OpenLab, cluster: ClusterState, lines: dict[Record, Line]
) -> None:
    lab.console.gap()
    for record in causal_order(lines):
        line = lines[record]
        if follows_zab(lab.topology):  # other code may send an ACK at another time
            line = _explained(line, record, cluster)
        lab.console.narrate(line)
    if lab.topology.java:
        lab.console.note(Text("java.unlogged", {"nodes": lab.topology.java}))


def _explained(line: Line, record: Record, cluster: ClusterState) -> Line:
    """Name the message that belongs to an event, which depends on the server's role."""
    event = record.event
    peer = cluster.peers[record.node]
    role = "follower" if peer.voter else "observer"
    if peer.state == LEADING or isinstance(event, TxnsProposed):
        role = "leader"
    ends = {"first": show(event.first), "last": show(event.last)}
    which = ends["first"] if event.txns == 1 else Text("txns.span", ends)
    key = f"write-step.{type(event).__name__}.{role}"
    return line._replace(what=Text(key, {"which": which}), why=Text(f"{key}.why"))
