"""A lab's current state: each node's status, and whether there is a quorum."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from labctl.config.selectors import SelectableNode, select
from labctl.config.topology import Node, Topology, traits
from labctl.console.results import NodeStatus, Status
from labctl.events.lab_events import QuorumRuleChanged
from labctl.events.quorum import Quorum, rule_text
from labctl.events.states import FOLLOWING, LEADING, LOOKING, OBSERVING
from labctl.i18n.text import Text
from labctl.lab import probe
from labctl.lab.admin import TIMEOUT_S, transport_of
from labctl.runtimes.base import DOWN, PAUSED, UP, NodeRun, Runtime
from labctl.system.ports import LOOPBACK, is_port_in_use
from node.groups import Groups, parse_groups
from node.zxid import show

STATES = (LOOKING, FOLLOWING, LEADING, OBSERVING, "STARTING", "PAUSED", "DOWN")


class NodeView(NamedTuple):
    """The current status of one node."""

    node: Node
    run: NodeRun
    answer: probe.NodeAnswer | None  # None: it does not answer, or is not ours
    stranger: bool = False  # another program holds its client port
    is_silent: bool = False  # it does not answer, so `answer` is made of its events

    @property
    def up(self) -> bool:
        """Whether the node's process exists, even if it is paused."""
        return self.run.condition != DOWN

    @property
    def serving(self) -> bool:
        """Whether the node is serving clients."""
        return bool(self.answer and self.answer.serving and not self.is_silent)

    @property
    def state(self) -> str:
        """The word in the state column: one of STATES."""
        if self.run.condition != UP:
            return self.run.condition.upper()
        return self.answer.state if self.answer else "STARTING"


class LabVerdict(NamedTuple):
    """Whether the lab has a quorum, and which node leads it."""

    serving: tuple[int, ...]  # voters that serve
    voters: tuple[int, ...]
    need: int
    leader: int | None = None  # None: no leader has a majority
    epoch: int = 0

    @property
    def quorum(self) -> bool:
        """Whether a majority serves under one leader."""
        return self.leader is not None


def look(topology: Topology, runtime: Runtime) -> list[NodeView]:
    """Query the status of every node."""
    views = [_query_node(topology, node, runtime) for node in topology.nodes]
    if traits(topology.runtime).has_ports:
        views = [_with_recorded_state(view, runtime) for view in views]
    leaders = [
        (v.answer.epoch, v.node.sid) for v in views if v.answer and v.state == LEADING
    ]
    return [_with_leader(view, *max(leaders)) for view in views] if leaders else views


def _query_node(topology: Topology, node: Node, runtime: Runtime) -> NodeView:
    run = runtime.process_state(node.sid)
    if run.condition == PAUSED:
        return NodeView(node, run, None)
    if node.sid in topology.java and run.condition == UP:
        return NodeView(node, run, probe.query_srvr(node, TIMEOUT_S))  # a cold JVM
    answer = probe.query_admin(node, transport_of(runtime))
    if not traits(topology.runtime).has_ports:
        return NodeView(node, run, answer)
    if run.condition == DOWN:
        may_be_held = node.host == LOOPBACK and not traits(topology.runtime).forwarded
        port_taken = answer is not None or (may_be_held and is_port_in_use(node.client))
        return NodeView(node, run, None, stranger=port_taken)
    if answer is None:
        return NodeView(node, run, probe.query_srvr(node))  # no AdminServer
    # A restarted container extends its nonce; labctl gave others' servers none.
    is_this_run = answer.boot.startswith(run.boot)
    if (answer.lab, answer.node) != (topology.lab, node.sid) or not is_this_run:
        return NodeView(node, run, None, stranger=True)
    return NodeView(node, run._replace(boot=answer.boot), answer)


def _with_recorded_state(view: NodeView, runtime: Runtime) -> NodeView:
    """Take the state of a running node that does not answer from its events."""
    if view.answer or view.stranger or view.run.condition != UP:
        return view
    from labctl.lab.recorded_state import recorded_answer  # it loads all events

    answer = recorded_answer(runtime, view.node.sid)
    run = runtime.process_state(view.node.sid)  # it may turn out to be frozen
    if answer is None or run.condition != UP:
        return view._replace(run=run)
    run = view.run._replace(boot=answer.boot)
    return view._replace(run=run, answer=answer, is_silent=True)


def _with_leader(view: NodeView, epoch: int, leader: int) -> NodeView:
    """Fill in the leader for a serving node whose status does not report one."""
    answer = view.answer
    if answer is None or answer.lab or not answer.serving:
        return view
    if answer.state == LEADING:  # it may not know yet that it was replaced
        epoch = answer.epoch
        leader = view.node.sid
    full_answer = answer._replace(node=view.node.sid, leader=leader, epoch=epoch)
    return view._replace(answer=full_answer)


def groups_of(views: Iterable[NodeView]) -> Groups | None:
    """Return the groups of a hierarchical quorum; None for a simple majority."""
    reported_groups = (v.answer.groups for v in views if v.answer is not None)
    return parse_groups(next(filter(None, reported_groups), ""))


def verdict(views: Sequence[NodeView]) -> LabVerdict:
    """Decide whether a majority of the voters is serving under one leader."""
    voters = tuple(view.node.sid for view in views if view.node.voter)
    majority = Quorum(voters, groups_of(views))
    answers = {v.node.sid: v.answer for v in views if v.answer and v.serving}
    leaders = [answer for answer in answers.values() if answer.state == LEADING]
    largest_group: tuple[int, ...] = ()
    for leader in sorted(leaders, key=lambda answer: -answer.epoch):
        follower_sids = [sid for sid in answers if answers[sid].leader == leader.node]
        serving = tuple(sid for sid in follower_sids if sid in voters)
        if majority.agree(serving):
            return LabVerdict(serving, voters, majority.need, leader.node, leader.epoch)
        largest_group = max(largest_group, serving, key=len)
    return LabVerdict(largest_group, voters, majority.need)


def verdict_text(
    views: Sequence[NodeView], rule: QuorumRuleChanged | None = None
) -> Text:
    """Describe the quorum in one line, with how to restore it if it is lost."""
    status = verdict(views)
    stopped = tuple(view.node.sid for view in views if view.node.voter and not view.up)
    params = {
        "have": len(status.serving),
        "voters": len(status.voters),
        "need": status.need,
        "leader": status.leader,
        "epoch": status.epoch,
        "down": stopped,
        "short": (shortfall := status.need - len(status.voters) + len(stopped)),
    }
    key = "verdict.start" if shortfall > 0 else "verdict.no"
    quorum = Text("verdict.yes" if status.quorum else key, params)
    rule = Quorum(status.voters, groups_of(views)).active_rule(rule)
    if rule and not status.quorum:  # a planted bug changed the quorum rule
        serving = sum(view.serving for view in views if view.node.voter)
        shortfall = rule.need - len(status.voters) + len(stopped)
        if shortfall > 0:
            key = "verdict.start.changed-rule"
        elif serving > len(status.serving):
            key = "verdict.split.changed-rule"
        else:
            key = "verdict.no.changed-rule"
        counts = {"have": serving, "most": len(status.serving), "short": shortfall}
        quorum = Text(key, {**params, **counts, "rule": rule_text(rule)})
    leaders = tuple(v.node.sid for v in views if v.serving and v.state == LEADING)
    if len(leaders) > 1:
        return Text("verdict.leaders", {"quorum": quorum, "leaders": leaders})
    return quorum


def connect_text(topology: Topology) -> Text:
    """Return the text that shows how to connect a client to the lab."""
    if not traits(topology.runtime).has_ports:
        return Text("sim.connect")
    if not topology.connection and traits(topology.runtime).adopted:
        return Text("connect.unpublished")
    if not topology.connection:
        return Text("connect.tls-only")
    return Text("connect", {"string": topology.connection})


def candidates(views: Iterable[NodeView]) -> list[SelectableNode]:
    """Convert node statuses into the form that node selectors match against."""
    nodes = []
    for view in views:
        state = view.answer.state if view.answer and not view.is_silent else ""
        nodes.append(SelectableNode(view.node.sid, view.node.voter, view.up, state))
    return nodes


def select_sids(selectors: Sequence[str], views: Iterable[NodeView]) -> tuple[int, ...]:
    """Return the ids of the nodes that the selectors match, given their statuses."""
    return select(selectors, candidates(views))


def status_of(topology: Topology, views: Sequence[NodeView]) -> Status:
    """Return the lab's status, without its faults."""
    status = verdict(views)
    return Status(
        lab=topology.lab,
        runtime=topology.runtime,
        quorum=status.quorum,
        leader=status.leader,
        epoch=status.epoch or None,
        connection=topology.connection,
        stepping=any(view.answer and view.answer.stepping for view in views),
        nodes={view.node.sid: _node_status(view) for view in views},
    )


def _node_status(view: NodeView) -> NodeStatus:
    answer = view.answer
    return NodeStatus(
        id=view.node.sid,
        role=view.node.role,
        impl=view.node.impl,
        state=view.state,
        phase=answer.phase if answer else None,
        epoch=answer.epoch if answer else None,
        client=f"{view.node.host}:{view.node.client}",
        admin=f"{view.node.host}:{view.node.admin}" if view.node.admin else None,
        zxid=show(answer.zxid) if answer else None,
        up=view.up,
        serving=view.serving,
        sessions=answer.sessions if answer else None,
        pid=view.run.pid or None,
        boot=view.run.boot or None,
        stranger=view.stranger,
    )


def mixed_code_text(topology: Topology, views: Sequence[NodeView]) -> Text | None:
    """Return a remark if the running Python servers have different code."""
    groups: dict[str, list[int]] = {}
    for view in views:
        if view.run.code and view.node.sid not in topology.java:
            groups.setdefault(view.run.code, []).append(view.node.sid)
    if len(groups) < 2:
        return None
    smallest, *rest = sorted(groups.values(), key=len)
    others = tuple(sorted(sid for group in rest for sid in group))
    return Text("code.mixed", {"nodes": tuple(smallest), "others": others})
