"""Plan a new lab from the options of `up`, or compare them with an existing lab."""

import os
from collections.abc import Sequence

from labctl.base.console.console import Console
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.ports import LOOPBACK
from labctl.core.config import topology as plans
from labctl.core.config.adopt import adopt, matches, new_members
from labctl.core.config.capabilities import (
    Containers,
    HostProcesses,
    LocalServers,
    StudentServers,
    has,
)
from labctl.core.config.topology import MAX_NODES_UNCONFIRMED, LabSpec, Topology
from labctl.core.files.home import lab_folder
from labctl.core.lab.open_lab import OpenLab, find_topology
from labctl.core.operations.config_checks import BEFORE_ADOPTING
from labctl.core.operations.progress import waiting
from labctl.core.operations.runtime_choice import choose_runtime
from labctl.core.runtimes.java.choice import apply_choices, runtime_for
from labctl.core.runtimes.registry import place


def check_node_count(spec: LabSpec, console: Console, *, sure: bool) -> None:
    """Refuse a standalone node; ask before starting enough to overload the machine."""
    standalone = (spec.settings or {}).get("standaloneEnabled") != "false"
    if spec.nodes == 1 and standalone:
        raise LabError.of("up.few", USAGE)
    count = (spec.nodes or 3) + (spec.observers or 0)
    if count > plans.MAX_NODES:
        raise LabError.of("up.too-many", USAGE, n=count, most=plans.MAX_NODES)
    if count <= MAX_NODES_UNCONFIRMED or sure:
        return
    if not console.confirm(Text("up.many.sure", {"n": count})):
        raise LabError.of("up.many", USAGE, n=count)


def confirm_open_ports(topology: Topology, console: Console, *, sure: bool) -> None:
    """Ask before publishing ports on every address, as Swarm and remote engines do."""
    host = topology.nodes[0].host
    if sure or (topology.runtime != "swarm" and host == LOOPBACK):
        return
    place = Text("up.open.swarm") if topology.runtime == "swarm" else host
    if not console.confirm(Text("up.open.sure", {"place": place})):
        raise LabError.of("up.open", USAGE, place=place)


def plan_lab(name: str, spec: LabSpec, console: Console) -> OpenLab:
    """Give each node of a new lab its id and its ports; nothing is written yet."""
    folder = lab_folder(name)
    for part in spec.code_options:
        if spec.runtime and not has(spec.runtime, StudentServers):
            raise LabError.of(
                "election.runtime", USAGE, part=part, runtime=spec.runtime
            )
    if spec.config is not None:
        topology = _plan_from_files(name, spec, spec.config, console)
    else:
        spec = spec._replace(runtime=spec.runtime or runtime_for(spec.impl or ()))
        topology = plans.plan(spec, name, choose_runtime(spec, console), folder)
    topology = apply_choices(place(topology), spec.impl or ())
    topology = _apply_code(topology, spec)
    for part in topology.code_paths:
        if not topology.code_file(part):
            raise LabError.of("election.only-java", USAGE, part=part)
    if has(topology.runtime, HostProcesses):
        from labctl.base.system.processes.table import find  # a browser lacks psutil

        find(os.getpid())  # if we cannot see processes, we could never stop these
    plans.check_ports(topology)
    return OpenLab.at(topology, folder, console)


def _plan_from_files(name: str, spec: LabSpec, glob: str, console: Console) -> Topology:
    """Return the topology that the user's own zoo.cfg files describe."""
    if has(spec.runtime, Containers):
        raise LabError.of("config.docker", USAGE)
    for check in BEFORE_ADOPTING:
        check(console, matches(glob))
    topology = adopt(spec, name, lab_folder(name))
    if conflicts := plans.differences(spec, topology):
        in_files = [other for other in conflicts if other.is_set]
        _print_differences(in_files, console)
        flags = ", ".join(f"--{other.flag}" for other in conflicts)
        raise LabError.of("config.decides", USAGE, flags=flags)
    return topology


def existing_lab(name: str, spec: LabSpec, console: Console) -> OpenLab | None:
    """Open the lab of this name, if there is one; LabError if the spec differs."""
    folder = lab_folder(name)
    if has(spec.runtime, LocalServers):
        topology = plans.load(folder)
    else:
        with waiting(console, Text("docker.looking")):
            topology = find_topology(name, folder, console)
    if topology is None:
        return None
    lab = OpenLab.at(topology, folder, console)
    lab.down_marker.unlink(missing_ok=True)  # of a `down` that was killed
    lab.catch_up()
    if changes := plans.differences(spec, topology):
        _print_differences(changes, console)
        raise LabError.of("up.conflict", CONFLICT, name=topology.lab)
    if spec.config and (added := new_members(topology, spec.config)):
        params = {"nodes": added, "name": topology.lab}
        raise LabError.of("config.grown", CONFLICT, "up.conflict.hint", **params)
    if apply_choices(topology, spec.impl or ()).nodes != topology.nodes:
        raise LabError.of(
            "up.conflict", CONFLICT, "impl.conflict.hint", name=topology.lab
        )
    if _apply_code(topology, spec).nodes != topology.nodes:
        raise LabError.of("up.conflict", CONFLICT, name=topology.lab)
    return lab


def _apply_code(topology: Topology, spec: LabSpec) -> Topology:
    for part, option in spec.code_options.items():
        from labctl.core.config.code_files import with_code  # loads Python's parser

        topology = with_code(topology, part, option, lab_folder(topology.lab))
    return topology


def _print_differences(
    differences: Sequence[plans.Difference], console: Console
) -> None:
    """Print how the existing lab differs from the request."""
    for difference in differences:
        console.explain_error(difference.text)
