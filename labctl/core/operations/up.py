"""`labctl up`: plan the ports, write each zoo.cfg and myid, start servers in order."""

from collections.abc import Sequence

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.errors import TIMED_OUT, LabError, NotSettled
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import (
    ForwardedPorts,
    LocalServers,
    PreparedStarts,
    has,
)
from labctl.core.config.server_config import parse_config
from labctl.core.config.topology import LabSpec, Topology
from labctl.core.faults.stepping import is_step_mode
from labctl.core.files.home import lab_folder
from labctl.core.files.lock import locked
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView, connect_text, verdict
from labctl.core.operations.config_problems import unread_edits
from labctl.core.operations.plan_output import print_plan
from labctl.core.operations.planning import (
    check_node_count,
    confirm_open_ports,
    existing_lab,
    plan_lab,
)
from labctl.core.operations.port_checks import check_new_ports, check_ports_free
from labctl.core.operations.prepare import prepare
from labctl.core.operations.rollback import rolled_back_on_failure
from labctl.core.operations.runtime_choice import may_use_processes
from labctl.core.operations.start import start_nodes
from labctl.core.runtimes.base import DOWN, UP


def up(
    name: str, spec: LabSpec, console: Console, *, together: bool, sure: bool
) -> tuple[OpenLab, list[NodeView]]:
    """Bring up the lab, or its missing nodes; return it with the nodes' states.

    `sure` skips the confirmation that a large lab needs, or one with open ports.
    """
    with locked(lab_folder(name), "up"):
        if lab := existing_lab(name, spec, console):
            return lab, start_missing(lab, together=together)
        check_node_count(spec, console, sure=sure)
        return _create(name, spec, console, together=together, sure=sure)


def _create(
    name: str, spec: LabSpec, console: Console, *, together: bool, sure: bool
) -> tuple[OpenLab, list[NodeView]]:
    """Create a lab; if its containers fail, try again with processes."""
    lab = plan_lab(name, spec, console)
    confirm_open_ports(lab.topology, console, sure=sure)
    print_plan(lab, together=together)
    check_new_ports(lab.topology, console)
    try:
        return lab, _bring_up(lab, fresh=True, together=together)
    except LabError as error:
        if not may_use_processes(spec, lab):
            raise
        console.warning(Text("up.processes", {"why": error.message}))
    spec = spec._replace(runtime="process")
    return _create(name, spec, console, together=together, sure=sure)


def start_missing(lab: OpenLab, *, together: bool) -> list[NodeView]:
    """Start those nodes of an existing lab that are down."""
    topology, console = lab.topology, lab.console
    missing = lab.startable(topology.sids)
    if not missing:
        if not lab.nodes(DOWN):  # else their hosts are silent
            console.heading(Text("up.already", {"lab": topology.lab}))
        for remark in unread_edits(lab, lab.nodes(UP)):
            remark.show(console)
        if together:
            console.warning(Text("up.already.together", {"lab": lab.suffix}))
        conclude(lab)
        return lab.look()
    lab.update_student_code()  # first, so that a refused file changes nothing
    console.heading(Text("up.missing", {"lab": topology.lab, "nodes": tuple(missing)}))
    console.gap()
    if isinstance(lab.runtime, PreparedStarts):
        lab.runtime.cancel_prepared_starts()
    if not has(topology.runtime, ForwardedPorts):
        check_ports_free(_with_next_ports(lab, missing), missing)
    return _bring_up(lab, fresh=False, together=together)


def _with_next_ports(lab: OpenLab, sids: Sequence[int]) -> Topology:
    """Return the topology with the ports that these nodes' files will open here."""
    if not has(lab.topology.runtime, LocalServers):
        return lab.topology
    configs = {sid: parse_config(lab.runtime.server_files(sid)) for sid in sids}
    nodes = (
        config.with_ports(node) if (config := configs.get(node.sid)) else node
        for node in lab.topology.nodes
    )
    return lab.topology._replace(nodes=tuple(nodes))


def _bring_up(lab: OpenLab, *, fresh: bool, together: bool) -> list[NodeView]:
    missing = lab.startable(lab.topology.sids)
    with rolled_back_on_failure(lab, missing, fresh=fresh):
        views = start_servers(lab, missing, fresh=fresh, together=together)
    report_ready(lab, is_new=fresh)
    return views


def start_servers(
    lab: OpenLab, sids: Sequence[int], *, fresh: bool, together: bool
) -> list[NodeView]:
    """Write these nodes' files and start them; LabError unless a quorum forms."""
    prepare(lab, sids, fresh=fresh, together=together)
    is_undone = fresh and not lab.topology.code_paths  # if it fails
    lab.console.gap()
    with lab.monitor() as monitor:
        start_nodes(lab, monitor, sids, together=together, fails_fast=is_undone)
        # In step mode, no election ends by itself.
        if is_step_mode(lab):
            lab.console.warning(Text("step.stands"))
            return lab.look()
    views = lab.look()
    status = verdict(views)
    if not status.quorum:
        have = len(status.backers)
        hint = "up.no-quorum.hint" if is_undone else "settle.why"
        raise NotSettled.of(
            "up.no-quorum", TIMED_OUT, hint, have=have, need=status.need
        )
    return views


def report_ready(lab: OpenLab, *, is_new: bool = False) -> None:
    """Print the verdict, and how to connect."""
    shows_connection = lab.console.shows(Role.CONNECTION)
    connection = connect_text(lab.topology) if shows_connection else None
    conclude(lab, connection, is_new=is_new)
