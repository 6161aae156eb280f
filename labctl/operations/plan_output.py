"""What `up` prints before the election: the order, each node's ports, and the files."""

import os

from labctl.config import topology as plans
from labctl.config.adopted_files import adoption_notes
from labctl.config.capabilities import LocalServers, has
from labctl.config.config_files import (
    CONTAINER_ADMIN,
    CONTAINER_CLIENT,
    CONTAINER_CONFIG,
    CONTAINER_ELECTION,
    CONTAINER_MYID,
    CONTAINER_QUORUM,
)
from labctl.config.topology import (
    Node,
    Topology,
)
from labctl.console.console import Console
from labctl.console.line import BRIEF
from labctl.console.narrow_table import show_table
from labctl.events.quorum import Quorum
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab

_ROWS_MAX = 7  # a larger lab shows its first two nodes and its last
_OMITTED = "…"


def print_plan(lab: OpenLab, *, together: bool) -> None:
    """Print what is about to be generated and started."""
    topology, console = lab.topology, lab.console
    _print_heading(topology, console, together=together)
    if console.level != BRIEF and "plan" not in console.hidden_keys:
        _print_nodes(lab)
        _print_files(lab)
    if topology.files:
        for note in adoption_notes(topology):
            console.print(note)
    _print_java_nodes(topology, console)
    for part in sorted(topology.code_paths):
        if sids := tuple(node.sid for node in topology.nodes if node.code_file(part)):
            params = {"nodes": sids, "file": topology.code_file(part)}
            console.print(Text(f"plan.{part}", params))
    if len(topology.voters) % 2 == 0:
        console.print(Text("plan.even", {"n": len(topology.voters)}))


def _print_heading(topology: Topology, console: Console, *, together: bool) -> None:
    order = ", ".join(map(str, [*topology.voters, *topology.observers]))
    params: dict[str, object] = {
        "servers": len(topology.sids),
        "voters": len(topology.voters),
        "observers": len(topology.observers),
        "runtime": Text(f"runtime.{topology.runtime}"),
        "how": Text("plan.together" if together else "plan.order", {"order": order}),
    }
    # A user's own files may define groups, for which a majority is not the rule.
    if console.summarizes and not topology.files:
        console.print(Text("short.plan", params))
        _print_quorum(topology, console)
        return
    params["clients"] = _format_ports([n.client for n in topology.nodes if n.client])
    params["admins"] = _format_ports([n.admin for n in topology.nodes if n.admin])
    console.print(Text("plan.observers" if topology.observers else "plan", params))
    if console.level != BRIEF and not topology.files:
        timing = {
            "tick": topology.settings.get("tickTime", plans.TICK_MS),
            "init": topology.settings.get("initLimit", plans.INIT_LIMIT),
            "sync": topology.settings.get("syncLimit", plans.SYNC_LIMIT),
        }
        console.print(Text("plan.timing", timing))


def _print_quorum(topology: Topology, console: Console) -> None:
    """Introduce the terms that the narration is about to use."""
    if any(key.startswith("group.") for key in topology.settings):
        return
    voters = len(topology.voters)
    params = {
        "voters": voters,
        "need": Quorum(topology.voters).need,
        "nodes": topology.observers,
    }
    key = "short.plan.observers" if topology.observers else "short.plan.quorum"
    console.print(Text(key, params))


def _print_nodes(lab: OpenLab) -> None:
    """Print a row for each node, and what its ports are for."""
    console = lab.console
    rows = [_row(lab, node) for node in lab.topology.nodes]
    if len(rows) > _ROWS_MAX:
        rows[2:-1] = [dict.fromkeys(rows[0], _OMITTED)]
    rows.insert(0, {name: console.text(Text(f"column.{name}")) for name in rows[0]})
    names, *others = ([console.fit(row[name]) for row in rows] for name in rows[0])
    show_table(console, [f" {name}" for name in names], [], others)
    console.print(Text("plan.ports"))
    if has(lab.topology.runtime, LocalServers):
        console.print(Text("plan.ports.one-machine"))
    else:
        last = lab.topology.nodes[-1].client
        params = {"outside": last, "inside": CONTAINER_CLIENT}
        console.print(Text("plan.ports.containers", params))


def _row(lab: OpenLab, node: Node) -> dict[str, str]:
    names = {"node": f"n{node.sid}", "myid": str(node.sid)}
    if has(lab.topology.runtime, LocalServers):
        return names | {
            "client": str(node.client or "-"),
            "quorum-port": str(node.quorum),
            "election-port": str(node.election),
            "admin": str(node.admin or "-"),
        }
    return names | {
        "container": lab.runtime.container_name(node.sid),
        "client": f"{node.client}→{CONTAINER_CLIENT}",
        "quorum-port": str(CONTAINER_QUORUM),
        "election-port": str(CONTAINER_ELECTION),
        "admin": f"{node.admin}→{CONTAINER_ADMIN}",
    }


def _print_files(lab: OpenLab) -> None:
    topology, console = lab.topology, lab.console
    if topology.files:
        for node in topology.nodes:
            file = _relative_path(topology.files[node.sid])
            params = {"sid": node.sid, "file": file, "data": node.data_dir}
            key = "plan.mapped" if node.owns_data else "plan.kept"
            console.print(Text(key, params))
    elif has(topology.runtime, LocalServers):
        console.print(Text("plan.files"))
        console.print(Text("plan.files.folder", {"folder": lab.folder}), wrap=False)
    else:
        paths = {"config": CONTAINER_CONFIG, "myid": CONTAINER_MYID}
        console.print(Text("plan.files.containers", paths))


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


def _format_ports(ports: list[int]) -> str:
    if not ports:
        return "-"
    if ports == list(range(ports[0], ports[0] + len(ports))) and len(ports) > 1:
        return f"{ports[0]}-{ports[-1]}"
    return ", ".join(map(str, ports))
