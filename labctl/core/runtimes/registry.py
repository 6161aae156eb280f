"""The available runtimes by name."""

from pathlib import Path

from labctl.base.errors import USAGE, LabError
from labctl.core.config.capabilities import Containers, has
from labctl.core.config.topology import COMPOSE, SIM, Topology
from labctl.core.runtimes.base import Runtime


def make_runtime(topology: Topology, folder: Path) -> Runtime:
    """Return the runtime that the lab was made for."""
    if topology.runtime == "docker":
        from labctl.core.runtimes.docker.containers import DockerRuntime  # 270 ms

        return DockerRuntime(topology, folder)
    if topology.runtime == COMPOSE:
        from labctl.core.runtimes.docker.compose import ComposeRuntime

        return ComposeRuntime(topology, folder)
    if topology.runtime == "swarm":
        from labctl.core.runtimes.docker.swarm import SwarmRuntime

        return SwarmRuntime(topology, folder)
    if topology.runtime == "kubernetes":
        from labctl.core.runtimes.kubernetes.pods import KubernetesRuntime

        return KubernetesRuntime(topology, folder)
    if topology.runtime == SIM:
        from labctl.core.runtimes.sim import SimRuntime

        return SimRuntime(topology, folder)
    from labctl.core.runtimes.process import ProcessRuntime  # psutil

    return ProcessRuntime(topology, folder)


def place(topology: Topology) -> Topology:
    """Fill in a planned lab's runtime details: its engine and hosts."""
    if not has(topology.runtime, Containers):
        return topology
    if topology.runtime == "kubernetes":
        if topology.dynamic:
            raise LabError.of("cluster.static", USAGE)
        from labctl.core.runtimes.kubernetes import cluster
        from labctl.core.runtimes.kubernetes.pods import cluster_image

        api = cluster.connect()
        return topology._replace(
            engine=api.place, namespace=api.namespace, image=cluster_image()
        )
    from labctl.core.runtimes.docker import engine

    host = engine.address()
    nodes = tuple(node._replace(host=host) for node in topology.nodes)
    topology = topology._replace(nodes=nodes, engine=engine.endpoint())
    if topology.runtime != "swarm":
        return topology
    from labctl.core.runtimes.docker.swarm import assign_hosts

    return assign_hosts(topology)
