"""A lab's current state: each node's status, and whether there is a quorum."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from labctl.base.console.results import NodeStatus, Status
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.ports import LOOPBACK, is_port_in_use
from labctl.core.config.capabilities import (
    Adopted,
    ForwardedPorts,
    LocalServers,
    PreparedStarts,
    VirtualTime,
    has,
)
from labctl.core.config.fault_ledger import Ledger, peer_of
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.config.server_config import ServerConfig, odd_nodes, retimed_nodes
from labctl.core.config.starts import started_configs
from labctl.core.config.topology import DOCKER_RUN, JAVA, Node, Topology
from labctl.core.events.fault_kinds import LINK_FAULTS
from labctl.core.events.lab_events import (
    FaultSet,
    QuorumRuleChanged,
    network_fault,
    syncs_allowed,
)
from labctl.core.events.node_ids import IdHolder, NodeIds
from labctl.core.events.quorum import Proposal, Quorum, most_common
from labctl.core.events.states import FOLLOWING, LEADING, LOOKING, OBSERVING, STANDALONE
from labctl.core.events.timed_faults import TimedFault, endings_at
from labctl.core.events.verdict.beliefs import Server, binding_proposals
from labctl.core.events.verdict.decision import Verdict, decide
from labctl.core.lab import probe
from labctl.core.lab.admin import TIMEOUT_S, transport_of
from labctl.core.lab.saved_members import saved_members
from labctl.core.lab.spent_faults import used_up_client_faults
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun, Runtime
from node.events.fault_events import fault_id_of
from node.members.groups import parse_groups
from node.members.members import OBSERVER, PARTICIPANT
from node.zxid import show

STATES = (
    LOOKING,
    FOLLOWING,
    LEADING,
    OBSERVING,
    STANDALONE,
    "STARTING",
    "PAUSED",
    "DOWN",
)


class NodeView(NamedTuple):
    """The current status of one node."""

    node: Node
    run: NodeRun
    answer: probe.NodeAnswer | None  # None: it does not answer, or is not ours
    stranger: bool = False  # another program holds its client port
    is_silent: bool = False  # it does not answer, so `answer` is made of its events
    faults: tuple[FaultSet, ...] = ()  # those that are in force in this node
    withholding: tuple[int, ...] = ()  # a hold keeps its messages from these peers
    sync_limit_s: float = 0.0  # 0: unknown
    is_starting: bool = False  # it is down, and a running `up` is about to start it
    config: ServerConfig | None = None  # that it last started with, if that is known
    is_odd: bool = False  # it runs, and its files disagree with the others'
    proposal: Proposal = Proposal()  # of other voters, and in force on no server yet
    is_retimed: bool = False  # it is odd only in its timeouts
    members: Proposal = Proposal()  # the newest in force; they may be outside the lab
    timed: tuple[TimedFault, ...] = ()  # its faults and pauses that end by themselves

    @property
    def role(self) -> str:
        """The role that it takes: participant, observer or standalone."""
        is_fixed = self.config and not self.config.is_dynamic
        return self.config.role if self.config and is_fixed else self.node.role

    @property
    def quorum(self) -> Quorum | None:
        """The rule in its own file; None if it has none, or may have reconfigured."""
        config = self.config
        if config is None or config.is_dynamic or config.is_standalone:
            return None
        return config.quorum

    @property
    def active_voters(self) -> tuple[int, ...]:
        """The voters that it has in force, if a reconfig may have changed them."""
        answer = self.answer
        return tuple(answer.voters) if answer and answer.config_version else ()

    @property
    def server_id(self) -> int:
        """The id in its myid, by which the other servers know it."""
        server_id = self.config.server_id if self.config else None
        return self.node.sid if server_id is None else server_id

    @property
    def up(self) -> bool:
        """Whether the node's process exists, even if it is paused."""
        return self.run.condition != DOWN

    @property
    def serving(self) -> bool:
        """Whether the node is serving clients."""
        return bool(self.answer and self.answer.serving and not self.is_silent)

    @property
    def has_zxid(self) -> bool:
        """Whether its epoch and zxid are known; `srvr` has them only while serving."""
        is_full = bool(self.answer and self.answer.is_from_admin_server)
        return self.serving or (is_full and self.node.impl != JAVA)

    @property
    def state(self) -> str:
        """The word in the state column: one of STATES."""
        if self.run.condition != UP and not self.is_starting:
            return self.run.condition.upper()
        return self.answer.state if self.answer else "STARTING"


def look(topology: Topology, runtime: Runtime) -> list[NodeView]:
    """Query the status of every node."""
    configs = started_configs(runtime.folder, topology.sids)
    views = _query_nodes(topology, runtime, configs)
    if not has(topology.runtime, VirtualTime):
        views = [_with_recorded_state(view, runtime) for view in views]
        views = [_with_recorded_progress(view, runtime) for view in views]
    if topology.dynamic or any(config.is_dynamic for config in configs.values()):
        views = _with_proposals(_with_reported_members(views, runtime))
    ledger = Ledger(runtime.folder)
    running = {view.node.sid for view in views if view.up}
    configs = {sid: config for sid, config in configs.items() if sid in running}
    odd, retimed = odd_nodes(configs), retimed_nodes(configs)
    views = [
        _with_faults(view, ledger, topology)._replace(
            is_odd=view.node.sid in odd, is_retimed=view.node.sid in retimed
        )
        for view in views
    ]
    if any(view.server_id != view.node.sid for view in views):
        views = [_with_nodes_for_ids(view, views) for view in views]
    leaders = [
        (v.answer.epoch, v.node.sid) for v in views if v.answer and v.state == LEADING
    ]
    if leaders:
        return [_with_leader(view, *max(leaders)) for view in views]
    return [_with_recorded_leader(view, runtime) for view in views]


def _query_nodes(
    topology: Topology, runtime: Runtime, configs: Mapping[int, ServerConfig]
) -> list[NodeView]:
    """Ask each node in turn; after a leader, ask again those that did not serve.

    A leader's followers are known from their own answers. If a follower joined between
    its answer and the leader's, a monitor would wait for that event for ever.
    """

    def query(sid: int) -> NodeView:
        return _query_node(topology, topology.node(sid), runtime, configs.get(sid))

    views: dict[int, NodeView] = {}
    for sid in topology.sids:
        view = query(sid)
        if view.state == LEADING:
            joining = [s for s, v in views.items() if v.answer and not v.serving]
            views |= {other: query(other) for other in joining}
        views[sid] = view
    return list(views.values())


def _query_node(
    topology: Topology, node: Node, runtime: Runtime, config: ServerConfig | None
) -> NodeView:
    """Ask a node for its status, at the ports that it started with."""
    run = runtime.process_state(node.sid)
    if config and run.condition != DOWN and has(topology.runtime, LocalServers):
        node = config.with_ports(node)
    own_id = NodeView(node, run, None, config=config).server_id
    is_standalone = bool(config and config.is_standalone)  # it reads no myid
    view = _ask(topology, node, runtime, run, 0 if is_standalone else own_id)
    answer = view.answer
    if is_standalone and answer and answer.serving:
        answer = answer._replace(state=STANDALONE, phase="", leader=None)
    limit_s = config.sync_limit_s if config else topology.sync_limit_s
    return view._replace(answer=answer, config=config, sync_limit_s=limit_s)


def _ask(
    topology: Topology, node: Node, runtime: Runtime, run: NodeRun, own_id: int
) -> NodeView:
    if run.condition == PAUSED or run.is_host_silent:
        return NodeView(node, run, None)
    if node.sid in topology.java and run.condition == UP:
        return NodeView(node, run, probe.query_srvr(node, TIMEOUT_S))  # a cold JVM
    answer = probe.query_admin(node, transport_of(runtime))
    if has(topology.runtime, VirtualTime):
        return NodeView(node, run, answer)
    if run.condition == DOWN:
        is_forwarded = has(topology.runtime, ForwardedPorts)
        may_be_held = node.host == LOOPBACK and not is_forwarded
        port_taken = answer is not None or (may_be_held and is_port_in_use(node.client))
        is_stranger = port_taken and not _has_begun_to_start(node, runtime)
        return NodeView(node, run, None, stranger=is_stranger)
    if answer is None or _is_from_peer(answer, topology, node, runtime, own_id):
        return NodeView(node, run, probe.query_srvr(node))  # no AdminServer
    # A restarted container extends its nonce; labctl gave others' servers none.
    is_this_run = answer.boot.startswith(run.boot)
    if (answer.lab, answer.node) != (topology.lab, own_id) or not is_this_run:
        return NodeView(node, run, None, stranger=True)
    return NodeView(node, run._replace(boot=answer.boot), answer)


def _is_from_peer(
    answer: probe.NodeAnswer,
    topology: Topology,
    node: Node,
    runtime: Runtime,
    own_id: int,
) -> bool:
    """Return whether a peer has this node's admin port, but not its client port."""
    is_peer = answer.lab == topology.lab and answer.node != own_id
    if not is_peer or not has(topology.runtime, LocalServers):
        return False
    peers = started_configs(runtime.folder, {*topology.sids} - {node.sid}).values()
    has_admin_port = any(peer.admin_port == node.admin for peer in peers)
    return has_admin_port and all(peer.client_port != node.client for peer in peers)


def _has_begun_to_start(node: Node, runtime: Runtime) -> bool:
    """Return whether a node that was down a moment ago may hold its own ports."""
    if isinstance(runtime, PreparedStarts) and runtime.is_held(node.sid):
        return True
    return runtime.process_state(node.sid).condition != DOWN


def _with_recorded_state(view: NodeView, runtime: Runtime) -> NodeView:
    """Take the state of a running node that does not answer from its events."""
    if view.answer or view.stranger or view.run.condition != UP:
        return view
    from labctl.core.lab.recorded_state import recorded_answer  # it loads all events

    answer = recorded_answer(runtime, view.node.sid)
    run = runtime.process_state(view.node.sid)  # it may turn out to be frozen
    if answer is None or run.condition != UP:
        return view._replace(run=run)
    run = view.run._replace(boot=answer.boot)
    return view._replace(run=run, answer=answer, is_silent=True)


def _with_nodes_for_ids(view: NodeView, views: Sequence[NodeView]) -> NodeView:
    """Replace the ids in a server's answer by the nodes that have them."""
    if view.answer is None:
        return view
    holders = (
        IdHolder(v.node.sid, v.server_id, v.up, v.state == LEADING) for v in views
    )
    translate = NodeIds(holders, view.node.sid).translate
    answer = translate(view.answer)._replace(
        lost=tuple(map(translate, view.answer.lost)),
        progress=translate(view.answer.progress),
    )
    return view._replace(answer=answer)


def _members_in_force(view: NodeView, runtime: Runtime) -> Proposal:
    if view.answer and view.answer.config_version:
        return Proposal(view.answer.config_version, view.answer.voters)
    return saved_members(runtime, view.node.sid)


def _with_reported_members(views: list[NodeView], runtime: Runtime) -> list[NodeView]:
    """Take the voters from the newest configuration that a server has in force."""
    newest = max(_members_in_force(view, runtime) for view in views)
    if not newest.version:
        return views
    updated = []
    for view in views:
        role = PARTICIPANT if view.server_id in newest.voters else OBSERVER
        updated.append(
            view._replace(node=view.node._replace(role=role), members=newest)
        )
    return updated


def _with_proposals(views: list[NodeView]) -> list[NodeView]:
    """Mark the servers that know of a reconfig in flight."""
    voters = shared_quorum(views).voters
    updated = []
    for view in views:
        proposal = view.answer.proposal if view.answer else Proposal()
        is_newer = proposal.version > view.members.version
        is_pending = is_newer and proposal.voters != voters
        updated.append(view._replace(proposal=proposal) if is_pending else view)
    return updated


def _with_recorded_progress(view: NodeView, runtime: Runtime) -> NodeView:
    """Find in its events how a server that only answers `srvr` fails to join."""
    if view.answer is None or view.answer.is_from_admin_server or view.answer.serving:
        return view
    from labctl.core.lab.recorded_state import recorded_answer

    if recorded := recorded_answer(runtime, view.node.sid):
        return view._replace(answer=view.answer._replace(progress=recorded.progress))
    return view


def _with_leader(view: NodeView, epoch: int, leader: int) -> NodeView:
    """Fill in the leader for a serving node whose status does not report one."""
    answer = view.answer
    if answer is None or answer.is_from_admin_server or not answer.serving:
        return view
    if answer.state == STANDALONE:
        return view
    if answer.state == LEADING:  # it may not know yet that it was replaced
        epoch = answer.epoch
        leader = view.node.sid
    full_answer = answer._replace(node=view.node.sid, leader=leader, epoch=epoch)
    return view._replace(answer=full_answer)


def _with_recorded_leader(view: NodeView, runtime: Runtime) -> NodeView:
    """Find a silent leader in the events of a follower that does not report it."""
    answer = view.answer
    if answer is None or answer.is_from_admin_server or answer.state != FOLLOWING:
        return view
    from labctl.core.lab.recorded_state import recorded_answer

    recorded = recorded_answer(runtime, view.node.sid)
    leader = recorded.leader if recorded else None
    return view._replace(answer=answer._replace(leader=leader))


def _with_faults(view: NodeView, ledger: Ledger, topology: Topology) -> NodeView:
    sid, sids = view.node.sid, topology.sids
    faults = []
    timed = []
    for entry in ledger.in_force():
        if entry.until_ms and sid in (*entry.commands, *entry.paused):
            timed.append(entry.as_timed(sids))
        if sid in entry.commands:
            fault = entry.as_event(sids)
            if entry.what.effect.loses:  # only the sender knows its link's count
                links = (link for link in fault.links if link.startswith(f"{sid}>"))
                fault = fault._replace(links=tuple(links))
            faults.append(fault)
    if view.run.is_disconnected and view.up:  # `labctl start` reconnects it
        faults.append(network_fault(sid, tuple(peer for peer in sids if peer != sid)))
    return view._replace(faults=tuple(faults), timed=tuple(timed))


def with_listing(
    view: NodeView, listing: Mapping[str, list[dict[str, Any]]]
) -> NodeView:
    """Complete a view with the progress of the faults that the node lists."""
    rows = [row | {"to": peer_of(row)} for row in listing.get(LINK_FAULTS, [])]
    withholding = tuple(
        row["to"]
        for row in rows
        if row.get("from_type") not in ("", "NOTIFICATION") and row.get("holding")
    )
    used_up = used_up_client_faults([listing])
    faults = []
    for fault in view.faults:
        if fault.what.effect.loses:
            peers = (r["to"] for r in rows if fault_id_of(r["id"]) == fault.fault)
            if links := tuple(f"{view.node.sid}>{peer}" for peer in peers):
                faults.append(fault._replace(links=links))
        elif fault.fault not in used_up:
            faults.append(fault)
    return view._replace(faults=tuple(faults), withholding=withholding)


def shared_quorum(views: Sequence[NodeView]) -> Quorum:
    """Return the rule of the servers that have none of their own."""
    if own_rules := [view.quorum for view in views if view.quorum]:
        return most_common(own_rules)[0]
    planned = tuple(view.node.sid for view in views if view.node.voter)
    voters = next((view.members.voters for view in views), ()) or planned
    reported_groups = (v.answer.groups for v in views if v.answer is not None)
    return Quorum(voters, parse_groups(next(filter(None, reported_groups), "")))


def verdict(
    views: Sequence[NodeView], rule: QuorumRuleChanged | None = None
) -> Verdict:
    """Return the verdict on the ensemble, from what its nodes report."""
    faults = faults_in_force(views).values()
    servers = [_as_server(view) for view in views]
    quorum = shared_quorum(views).during(binding_proposals(servers))
    endings = endings_at(timed_faults(views).values(), clock.now_ms())
    return decide(servers, quorum, faults, rule, endings)


def timed_faults(views: Sequence[NodeView]) -> dict[str, TimedFault]:
    """Return the faults that end by themselves, by their ids."""
    return {timed.fault.fault: timed for view in views for timed in view.timed}


def faults_in_force(views: Sequence[NodeView]) -> dict[str, FaultSet]:
    """Join the nodes' parts of each fault; return the faults by their ids."""
    faults: dict[str, FaultSet] = {}
    for part in sorted(fault for view in views for fault in view.faults):
        links = {*part.links, *faults.get(part.fault, part).links}
        faults[part.fault] = part._replace(links=tuple(sorted(links)))
    return faults


def _as_server(view: NodeView) -> Server:
    server = Server(
        view.node.sid,
        view.up,
        paused=view.run.condition == PAUSED,
        my_id=view.server_id,
        quorum=view.quorum,
        abstains=view.role != PARTICIPANT,
        is_odd=view.is_odd,
        is_retimed=view.is_retimed,
        proposal=view.proposal,
        election_file=view.node.election_file,
        replication_file=view.node.replication_file,
        sync_limit_s=view.sync_limit_s,
    )
    if view.answer is None:
        return server
    syncs_left = view.answer.syncs_left
    if syncs_left is None:  # it still runs, so none of its writes has failed
        syncs_left = syncs_allowed(view.faults, view.node.sid)
    return server._replace(
        state=view.answer.state,
        serving=view.answer.serving,
        leader=view.answer.leader,
        epoch=view.answer.epoch,
        history_epoch=view.answer.epoch,
        vote=view.answer.vote,
        answers=not view.is_silent,
        withholding=view.withholding,
        syncs_left=syncs_left,
        lost=view.answer.lost,
        progress=view.answer.progress,
        uncommitted=view.answer.uncommitted,
        active_voters=view.active_voters,
    )


def connect_text(topology: Topology) -> Text:
    """Return the text that shows how to connect a client to the lab."""
    if has(topology.runtime, VirtualTime):
        return Text("sim.connect")
    if not topology.connection and has(topology.runtime, Adopted):
        is_plain = topology.source == DOCKER_RUN
        return Text("docker-run.connect" if is_plain else "connect.unpublished")
    if not topology.connection:
        return Text("connect.tls-only")
    return Text("connect", {"string": topology.connection})


def candidates(views: Iterable[NodeView]) -> list[SelectableNode]:
    """Convert node statuses into the form that node selectors match against."""
    nodes = []
    for view in views:
        state = view.answer.state if view.answer and not view.is_silent else ""
        is_voter = view.role != OBSERVER
        nodes.append(SelectableNode(view.node.sid, is_voter, view.up, state))
    return nodes


def select_sids(selectors: Sequence[str], views: Iterable[NodeView]) -> tuple[int, ...]:
    """Return the ids of the nodes that the selectors match, given their statuses."""
    return select(selectors, candidates(views))


def status_of(
    topology: Topology,
    views: Sequence[NodeView],
    rule: QuorumRuleChanged | None = None,
) -> Status:
    """Return the lab's status, without its faults."""
    status = verdict(views, rule)
    return Status(
        lab=topology.lab,
        runtime=topology.runtime,
        quorum=status.quorum,
        can_commit=status.can_commit,
        leader=status.leader,
        epoch=status.epoch or None,
        connection=topology._replace(nodes=tuple(v.node for v in views)).connection,
        stepping=any(view.answer and view.answer.stepping for view in views),
        nodes={view.node.sid: _node_status(view) for view in views},
    )


def _node_status(view: NodeView) -> NodeStatus:
    answer = view.answer
    return NodeStatus(
        id=view.node.sid,
        role=view.role,
        impl=view.node.impl,
        state=view.state,
        phase=answer.phase if answer and answer.phase else None,
        epoch=answer.epoch if answer and view.has_zxid else None,
        client=f"{view.node.host}:{view.node.client}",
        admin=f"{view.node.host}:{view.node.admin}" if view.node.admin else None,
        zxid=show(answer.zxid) if answer and view.has_zxid else None,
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
