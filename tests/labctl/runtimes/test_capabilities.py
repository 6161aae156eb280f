"""The runtimes have the capabilities that their table lists, and no silent defaults."""

import inspect
import re

import pytest

from labctl.config import capabilities
from labctl.runtimes.docker.compose import ComposeRuntime
from labctl.runtimes.docker.containers import DockerRuntime
from labctl.runtimes.docker.swarm import SwarmRuntime
from labctl.runtimes.kubernetes.pods import KubernetesRuntime
from labctl.runtimes.process import ProcessRuntime
from labctl.runtimes.sim import SimRuntime

RUNTIMES = {
    "process": ProcessRuntime,
    "sim": SimRuntime,
    "docker": DockerRuntime,
    "compose": ComposeRuntime,
    "swarm": SwarmRuntime,
    "kubernetes": KubernetesRuntime,
}
CAPABILITIES = [
    kind
    for _, kind in inspect.getmembers(capabilities, inspect.isclass)
    if kind.__module__ == capabilities.__name__
]


@pytest.mark.parametrize("capability", CAPABILITIES)
def test_capability_is_abstract_and_listed_with_its_runtimes(capability):
    own_methods = {name for name in vars(capability) if not name.startswith("_")}
    assert own_methods <= capability.__abstractmethods__
    lines = capabilities.__doc__.splitlines()
    (header,) = (line for line in lines if "process  sim" in line)
    (row,) = (line for line in lines if line.split()[:1] == [capability.__name__])
    columns = re.finditer(r"\w+", header)
    listed = {name[0] for name in columns if "x" in row[name.start() : name.end()]}
    assert listed == {n for n, kind in RUNTIMES.items() if issubclass(kind, capability)}


@pytest.mark.parametrize("runtime", RUNTIMES.values())
def test_runtime_is_complete_and_either_makes_or_adopts_its_servers(runtime):
    assert not inspect.isabstract(runtime)
    is_adopted = issubclass(runtime, capabilities.Adopted)
    assert issubclass(runtime, capabilities.Provisioning) != is_adopted
