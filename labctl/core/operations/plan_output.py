"""What `up` prints before the election: the order, each node's ports, and the files."""

import os

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.line import BRIEF
from labctl.base.console.roles import Role
from labctl.base.console.theme import NOTE
from labctl.base.i18n.text import Text
from labctl.core.config import topology as plans
from labctl.core.config.adopted_files import adoption_notes
from labctl.core.config.capabilities import LocalServers, has
from labctl.core.config.config_files import (
    CONTAINER_ADMIN,
    CONTAINER_CLIENT,
    CONTAINER_CONFIG,
    CONTAINER_ELECTION,
    CONTAINER_MYID,
    CONTAINER_QUORUM,
)
from labctl.core.config.topology import (
    Node,
    Topology,
)
from labctl.core.events.quorum import Quorum
from labctl.core.events.quorum_rule import is_rule_changed
from labctl.core.lab.open_lab import OpenLab

_ROWS_MAX = 7  # a larger lab shows its first two nodes and its last
_OMITTED = "…"


def print_plan(lab: OpenLab, *, together: bool) -> None:
    """Print what is about to be generated and started."""
    topology, console = lab.topology, lab.console
    _print_heading(topology, console, together=together)
    if console.level != BRIEF and console.shows(Role.BACKGROUND):
        console.gap()
        _print_nodes(lab)
        if not console.summarizes:
            _print_details(lab, together=together)
        if topology.files:
            _print_adopted_files(lab)
    _print_java_nodes(topology, console)
    if topology.files:
        for note in adoption_notes(topology):
            console.warning(note)
    for part in sorted(topology.code_paths):
        if sids := tuple(node.sid for node in topology.nodes if node.code_file(part)):
            params = {"nodes": sids, "file": topology.code_file(part)}
            console.warning(Text(f"plan.{part}", params))
    if len(topology.voters) % 2 == 0:
        console.warning(Text("plan.even", {"n": len(topology.voters)}))


def _print_heading(topology: Topology, console: Console, *, together: bool) -> None:
    """Say what starts, and introduce the terms that the narration is about to use."""
    params = {
        "servers": len(topology.sids),
        "where": Text(f"plan.in.{topology.runtime}"),
        "voters": len(topology.voters),
        "need": Quorum(topology.voters).need,
        "nodes": topology.observers,
    }
    heading = Text("plan.together" if together else "plan.start", params)
    # A user's own files may define groups, for which a majority is not the rule.
    has_groups = any(key.startswith("group.") for key in topology.settings)
    if not (topology.files or has_groups or is_rule_changed(topology.voters)):
        key = "plan.observers" if topology.observers else "plan.quorum"
        heading = Text(key, {**params, "start": heading})
    console.heading(heading)


def _print_nodes(lab: OpenLab) -> None:
    rows = [_row(lab, node) for node in lab.topology.nodes]
    if len(rows) > _ROWS_MAX:
        rows[2:-1] = [dict.fromkeys(rows[0], _OMITTED)]
    lab.console.table(rows, optional=("admin", "election-port", "quorum-port"))
    is_local = has(lab.topology.runtime, LocalServers)
    lab.console.note(Text("plan.ports.local" if is_local else "plan.ports.containers"))


def _print_details(lab: OpenLab, *, together: bool) -> None:
    """Print what only `-v` shows: the order, the ports' uses, timeouts and files."""
    topology, console = lab.topology, lab.console
    console.gap()
    if not together:
        order = ", ".join(map(str, [*topology.voters, *topology.observers]))
        console.field("order", order)
    console.field("ports", Text("plan.ports"))
    if topology.files:
        return
    timing = {
        "tick": topology.settings.get("tickTime", plans.TICK_MS),
        "init": topology.settings.get("initLimit", plans.INIT_LIMIT),
        "sync": topology.settings.get("syncLimit", plans.SYNC_LIMIT),
    }
    console.field("timing", Text("plan.timing", timing))
    if has(topology.runtime, LocalServers):
        console.field("files", Text("plan.files", {"folder": lab.folder}))
    else:
        paths = {"config": CONTAINER_CONFIG, "myid": CONTAINER_MYID}
        console.field("files", Text("plan.files.containers", paths))


def _row(lab: OpenLab, node: Node) -> dict[str, Content]:
    names: dict[str, Content] = {"node": f"n{node.sid}", "myid": str(node.sid)}
    if has(lab.topology.runtime, LocalServers):
        return names | {
            "client": str(node.client or "-"),
            "quorum-port": str(node.quorum),
            "election-port": str(node.election),
            "admin": str(node.admin or "-"),
        }
    return names | {
        "container": lab.runtime.container_name(node.sid),
        "client": [str(node.client), Styled(f"→{CONTAINER_CLIENT}", NOTE)],
        "quorum-port": str(CONTAINER_QUORUM),
        "election-port": str(CONTAINER_ELECTION),
        "admin": [str(node.admin), Styled(f"→{CONTAINER_ADMIN}", NOTE)],
    }


def _print_adopted_files(lab: OpenLab) -> None:
    for node in lab.topology.nodes:
        file = _relative_path(lab.topology.files[node.sid])
        params = {"sid": node.sid, "file": file, "data": node.data_dir}
        lab.console.print(Text("plan.mapped", params))


def _relative_path(path: str) -> str:
    """Return a path as seen from the working directory, if it is on the same drive."""
    try:
        return os.path.relpath(path)
    except ValueError:
        return path


def _print_java_nodes(topology: Topology, console: Console) -> None:
    names = {sid: topology.node(sid).distribution for sid in topology.java}
    for name in sorted({*names.values()}):
        params = {"name": name, "nodes": tuple(s for s in names if names[s] == name)}
        console.print(Text("plan.blind" if topology.blind else "plan.java", params))
