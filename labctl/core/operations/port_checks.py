"""Check a lab's ports before its servers start."""

from collections.abc import Sequence

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.ephemeral_ports import ephemeral_range
from labctl.base.system.ports import describe_listener, is_port_in_use
from labctl.core.config.topology import Topology
from labctl.core.files.home import lab_folder
from labctl.core.runtimes.port_owner import other_lab_on


def check_new_ports(topology: Topology, console: Console) -> None:
    """Warn of a new lab's risky ports; raise LabError if one is in use."""
    warn_of_ephemeral_ports(topology, console)
    hint = "port.taken.files" if topology.files else "port.taken.hint"
    check_ports_free(topology, topology.sids, hint)


def check_ports_free(
    topology: Topology, sids: Sequence[int], hint: str = "port.taken.free"
) -> None:
    """Raise LabError if a port of these nodes is already in use."""
    for sid in sids:
        node = topology.node(sid)
        for port in node.host_ports(topology.runtime):
            is_shared = port == node.quorum and topology.shares_quorum_port(node)
            if is_shared and len(sids) < len(topology.nodes):
                continue  # the lab's own leader may hold it
            if is_port_in_use(port):
                owner: Text | str = describe_listener(port)
                if other := other_lab_on(port, lab_folder(topology.lab)):
                    owner = Text("port.own-lab", {"name": other})
                key = "port.holder" if owner else "port.taken"
                raise LabError.of(key, ENVIRONMENT, hint, port=port, sid=sid, who=owner)


def warn_of_ephemeral_ports(topology: Topology, console: Console) -> None:
    """Warn if any of the lab's ports is in the system's ephemeral port range."""
    port_range = ephemeral_range()
    if port_range is not None and (risky_ports := port_range.of(topology.ports)):
        params = port_range.params(risky_ports)
        if topology.files:
            params["instead"] = Text("ephemeral.files", {"first": port_range.first})
        console.warning(Text("plan.ephemeral", params))
