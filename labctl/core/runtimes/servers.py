"""The duties that all runtimes share, and what happens without a capability.

A node's container may take its events with it when it goes. So whatever can replace
one is called through this module, which saves them first.
"""

from collections.abc import Iterator, Sequence

from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import (
    Adopted,
    ContainerControl,
    EngineProvisioning,
    Impairments,
    LocalServers,
    PreparedStarts,
    Provisioning,
    RemoteEvents,
    SeveralHosts,
    VirtualTime,
    has,
)
from labctl.core.config.starts import started_configs
from labctl.core.config.topology import Topology
from labctl.core.runtimes.base import DOWN, HostSilent, Runtime

# These go on with the nodes that they can reach, if there are any. A wipe does not.
_NEEDING_A_HOST = ("kill", "stop", "restart", "crash", "pause", "resume", "wipe")


def start(runtime: Runtime, sid: int) -> None:
    """Start a node that is down; LabError if it may still run on a silent host."""
    if host := silent_host(runtime, sid):
        raise _out_of_reach_error(host, [sid])
    collect_events(runtime, sid)
    runtime.start(sid)


def running_topology(runtime: Runtime) -> Topology:
    """Return the lab's nodes, with the ports that the running ones have opened.

    A container's ports are published as planned, whatever its file says.
    """
    topology = runtime.topology
    if not has(topology.runtime, LocalServers):
        return topology
    configs = started_configs(runtime.folder, topology.sids)
    nodes = []
    for node in topology.nodes:
        config = configs.get(node.sid)
        started = config.with_ports(node) if config else node
        has_moved = (
            started != node and runtime.process_state(node.sid).condition != DOWN
        )
        nodes.append(started if has_moved else node)
    return topology._replace(nodes=tuple(nodes))


def hold(runtime: Runtime, sid: int) -> bool:
    """Start a node's container, but not yet its server; False if impossible."""
    if not isinstance(runtime, PreparedStarts):
        return False
    collect_events(runtime, sid)
    return runtime.hold(sid)


def configure(runtime: Runtime, sid: int, members: str = "") -> None:
    """Rewrite one node's files with the lab's members.

    A node that returns to the ensemble gets `members` instead, with their version, and
    keeps any reconfig that was proposed to it.
    """
    collect_events(runtime, sid)
    _provisioning(runtime, "reconfig").configure(sid, members)


def wipe(runtime: Runtime, sid: int, patterns: Sequence[str]) -> int:
    """Delete files of a node that is down, by patterns; return how many."""
    return _provisioning(runtime, "wipe").wipe(sid, patterns)


def _provisioning(runtime: Runtime, command: str) -> Provisioning:
    check_command(runtime, command)
    assert isinstance(runtime, Provisioning), f"{runtime.name} must refuse {command}"
    return runtime


def collect_events(runtime: Runtime, sid: int) -> None:
    """Save the node's events on this machine, unless it writes them here."""
    if isinstance(runtime, RemoteEvents):
        runtime.collect_events(sid)


def to_local_time(runtime: Runtime, events: list[str]) -> list[str]:
    """Convert the timestamps in these event lines to the local clock."""
    if isinstance(runtime, RemoteEvents):
        return runtime.to_local_time(events)
    return events


def update_code(runtime: Runtime) -> Iterator[Text]:
    """Rebuild the nodes' image, if it is ours; a process reads the source itself."""
    if isinstance(runtime, EngineProvisioning):
        yield from runtime.update_code()


def refusal(
    runtime: Runtime, command: str, sids: Sequence[int] = ()
) -> LabError | None:
    """Return why a command, or a client's `connect`, cannot work on these nodes."""
    if isinstance(runtime, Adopted):
        return runtime.refusal(command, sids)
    if command in _NEEDING_A_HOST:
        for host, lost in silent_hosts(runtime, sids).items():
            if command == "wipe" or len(lost) == len(sids):
                return _out_of_reach_error(host, lost)
    return None


def check_command(runtime: Runtime, command: str, sids: Sequence[int] = ()) -> None:
    """Raise the refusal of a command, if there is one."""
    if error := refusal(runtime, command, sids):
        raise error


def silent_host(runtime: Runtime, sid: int) -> str:
    """Return the name of a node's host if that is silent, else ""."""
    if not isinstance(runtime, SeveralHosts):
        return ""
    run = runtime.process_state(sid)
    return run.host if run.is_host_silent else ""


def silent_hosts(runtime: Runtime, sids: Sequence[int]) -> dict[str, tuple[int, ...]]:
    """Return those of these nodes that are on silent hosts, by the host's name."""
    found: dict[str, tuple[int, ...]] = {}
    for sid in sids:
        if host := silent_host(runtime, sid):
            found[host] = (*found.get(host, ()), sid)
    return found


def _out_of_reach_error(host: str, sids: Sequence[int]) -> LabError:
    return HostSilent.of("host.out-of-reach", CONFLICT, host=host, nodes=tuple(sids))


def impair(runtime: Runtime, sid: int, impairments: Impairments) -> None:
    """Set exactly these faults on a node's container; LabError if that cannot be."""
    if isinstance(runtime, ContainerControl):
        runtime.impair(sid, impairments)
    elif impairments:
        raise _impairment_error(runtime, impairments)


def _impairment_error(runtime: Runtime, impairments: Impairments) -> LabError:
    if has(runtime.name, VirtualTime):
        return LabError.of("sim.no-container", USAGE, "real.process.limit")
    if not has(runtime.name, LocalServers):
        return LabError.of("cluster.no-real", USAGE)
    only_limits = all(entry["action"] == "limit" for entry in impairments)
    hint = "real.process.limit" if only_limits else "real.process.hint"
    return LabError.of("real.process", USAGE, hint)
