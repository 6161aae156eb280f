"""Grow and shrink a lab while it runs: `labctl add`, `remove`, `reconfig`.

A new server is started first, without a vote, and catches up if it can. Then the
ensemble agrees on the new members. A leaving server is stopped after that. The
ensemble's own config is authoritative, so an interrupted command can be run again.
"""

import re
from collections.abc import Collection, Mapping, Sequence

from labctl.base.console.line import Action
from labctl.base.errors import ASKED_FALSE, CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.clients import reconfig
from labctl.core.clients.endpoints import nodes_to_try
from labctl.core.config.adopt import with_former_nodes
from labctl.core.config.config_files import server_spec
from labctl.core.config.rewrites import reporting_rewrites
from labctl.core.config.starts import may_reconfigure
from labctl.core.config.topology import (
    MAX_NODES_UNCONFIRMED,
    OBSERVER,
    VOTER,
    Topology,
    with_roles,
)
from labctl.core.events.lab_events import NodeAdded
from labctl.core.events.quorum import Proposal, Quorum
from labctl.core.events.settled import Goal
from labctl.core.faults.outcome import assess_outcome
from labctl.core.faults.waiting import settle
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.reported_state import state_from_views
from labctl.core.lab.status import NodeView, verdict
from labctl.core.operations.kill_start import stop_nodes
from labctl.core.operations.port_checks import check_ports_free
from labctl.core.operations.start import start_nodes
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN
from node.config.dynamic_files import members_for_restart
from node.zxid import show

VOTERS_MIN = 2  # ZooKeeper's minimum
ROLES: Mapping[str, str] = {"voter": VOTER, VOTER: VOTER, OBSERVER: OBSERVER}


def add(lab: OpenLab, args: Sequence[str], *, observer: bool) -> None:
    """Start new servers and make them members."""
    _check_reconfig_enabled(lab)
    current = _roles_by_sid(lab)
    joining = _parse_new_sids(args) or (max(current) + 1,)
    if len({*current, *joining}) > MAX_NODES_UNCONFIRMED:
        raise LabError.of("add.many", USAGE, n=MAX_NODES_UNCONFIRMED)
    # A client may have removed these, or an earlier `add` may not have started them.
    stopped = [sid for sid in joining if current.get(sid) == OBSERVER]
    stopped = lab.nodes(DOWN, among=stopped)
    new_sids = [sid for sid in joining if sid not in current or sid in stopped]
    role = OBSERVER if observer else VOTER
    roles = current | dict.fromkeys(joining, role)
    known = with_former_nodes(lab.topology, new_sids, lab.folder)
    target = with_roles(known, roles, lab.folder)
    lab.record_command("add", [*args, *(["--observer"] if observer else [])], joining)
    _check_quorum(lab.look())
    check_ports_free(target, new_sids)
    interim_roles = {**current, **dict.fromkeys(new_sids, OBSERVER)}
    _configure_new_nodes(lab, target, interim_roles, new_sids)
    lab.set_topology(with_roles(target, interim_roles, lab.folder))
    with lab.monitor() as monitor:
        for sid in new_sids:
            monitor.note(sid, Text("NodeAdded"), Text("NodeAdded.why"), Action.ADD)
        start_nodes(lab, monitor, new_sids, together=False)
        outcome = _reconfigure(lab, monitor, target, joining)
        lab.set_topology(target)
    conclude(lab, outcome)


def _configure_new_nodes(
    lab: OpenLab, target: Topology, roles: Mapping[int, str], sids: Sequence[int]
) -> None:
    """Write the files of new nodes; if that fails, the lab keeps its members.

    No list may allow a second quorum. So a new node takes the other new ones for
    observers, as in `roles`, and one that returns gets the ensemble's own list.
    """
    before = lab.topology
    returning = {sid for sid in sids if sid in (*before.left, *before.sids)}
    current = ""
    if returning:
        current = reconfig.read_members(lab, nodes_to_try(lab, None)).text
    try:
        with reporting_rewrites(lab.folder, lab.console.remark):
            for sid in sids:
                own_roles = {**roles, sid: target.node(sid).role}
                lab.set_topology(with_roles(target, own_roles, lab.folder))
                members = ""
                if sid in returning:
                    own_server = server_spec(target, target.node(sid))
                    members = members_for_restart(current, own_server)
                servers.configure(lab.runtime, sid, members)
    except BaseException:
        lab.set_topology(before)
        raise
    for sid in sorted({*sids} - {*before.sids}):
        lab.record_event(NodeAdded(sid))


def remove(lab: OpenLab, targets: Sequence[str]) -> None:
    """Take servers out of the ensemble, then stop them; their disks stay."""
    _check_reconfig_enabled(lab)
    with lab.monitor() as monitor:
        leaving = lab.select(targets, monitor.before)
        roles = _roles_by_sid(lab)
        remaining = {sid: role for sid, role in roles.items() if sid not in leaving}
        _check_voters(remaining)
        lab.record_command("remove", targets, leaving)
        _check_quorum(monitor.before)
        target = with_roles(lab.topology, remaining, lab.folder)
        outcome = _reconfigure(lab, monitor, target, leaving)
        stop_nodes(lab, monitor, leaving, graceful=True)
        lab.set_topology(target)
    conclude(lab, outcome)


def change(lab: OpenLab, args: Sequence[str]) -> None:
    """Turn voters into observers and back: `4=observer 5=voter`."""
    _check_reconfig_enabled(lab)
    roles = _roles_by_sid(lab)
    changes = _parse_changes(args, roles)
    _check_voters({**roles, **changes})
    lab.record_command("reconfig", args, tuple(changes))
    target = with_roles(lab.topology, {**roles, **changes}, lab.folder)
    with lab.monitor() as monitor:
        _check_quorum(monitor.before)
        outcome = _reconfigure(lab, monitor, target, changes)
        lab.set_topology(target)
    conclude(lab, outcome)


def show_members(lab: OpenLab) -> None:
    """Print the active configuration and its quorum size."""
    config = reconfig.read_members(lab, nodes_to_try(lab, None))
    voters, observers = config.with_role(VOTER), config.with_role(OBSERVER)
    params = {
        "version": show(config.version),
        "voters": voters,
        "observers": observers,
        "need": Quorum(voters).need,
        "count": len(voters),
    }
    source = "dynamic" if config.version else "files"
    key = f"members.{source}.observers" if observers else f"members.{source}"
    lab.console.print(Text(key, params))


def _reconfigure(
    lab: OpenLab, monitor: EventMonitor, target: Topology, changed: Collection[int]
) -> Text | None:
    """Request the new membership, narrate until it settles, and return the outcome."""
    staying_sids = [sid for sid in nodes_to_try(lab, None) if sid in target.sids]
    config = reconfig.reconfigure(lab, staying_sids, target, changed)
    if config is None:
        return Text("members.already")
    if {*staying_sids} <= {*lab.topology.java}:  # their logs do not say who votes now
        members = Proposal(config.version, config.with_role(VOTER))
        views = [view._replace(members=members) for view in lab.look()]
        monitor.restate(state_from_views(target, views), views)
    monitor.until(
        lambda cluster: cluster.config >= config.version,
        reconfig.LIMIT_S,
        what=Text("long-wait.config"),
    )
    settle(lab, monitor, Goal(stable_s=0.3))
    return assess_outcome(lab, monitor)


def _check_reconfig_enabled(lab: OpenLab) -> None:
    servers.check_command(lab.runtime, "reconfig")
    if not may_reconfigure(lab.topology, lab.folder):
        raise LabError.of("static", CONFLICT, lab=lab.suffix)


def _check_quorum(views: Sequence[NodeView]) -> None:
    """Refuse right away if there is no quorum to agree on a change."""
    status = verdict(views)
    if not status.quorum and status.by.proposed:
        raise LabError.of("members.in-flight", ASKED_FALSE, proposed=status.by.proposed)
    if not status.quorum:
        need, voters = status.need, len(status.voters)
        raise LabError.of("members.no-quorum", ASKED_FALSE, need=need, voters=voters)


def _check_voters(roles: Mapping[int, str]) -> None:
    if sum(role == VOTER for role in roles.values()) < VOTERS_MIN:
        raise LabError.of("members.few", USAGE)


def _roles_by_sid(lab: OpenLab) -> dict[int, str]:
    return {view.node.sid: view.node.role for view in lab.look()}


def _parse_new_sids(args: Sequence[str]) -> tuple[int, ...]:
    sids: set[int] = set()
    for word in filter(None, ",".join(args).split(",")):
        span = re.fullmatch(r"n?(\d{1,3})(?:-n?(\d{1,3}))?", word.strip())
        ids = range(int(span[1]), int(span[2] or span[1]) + 1) if span else range(0)
        if not ids or ids[0] < 1 or ids[-1] > 255:
            raise LabError.of("add.who", USAGE, hint="add.hint", word=word)
        sids.update(ids)
    return tuple(sorted(sids))


def _parse_changes(args: Sequence[str], roles: Mapping[int, str]) -> dict[int, str]:
    changes: dict[int, str] = {}
    for word in ",".join(args).split(","):
        sid, _, role = word.strip().removeprefix("n").partition("=")
        if role not in ROLES or not sid.isdecimal() or int(sid) not in roles:
            raise LabError.of("reconfig.form", USAGE, word=word, nodes=tuple(roles))
        if changes.setdefault(int(sid), ROLES[role]) != ROLES[role]:
            raise LabError.of("reconfig.twice", USAGE, "reconfig.form.hint", sid=sid)
    return changes
