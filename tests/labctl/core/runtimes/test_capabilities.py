"""Each runtime implements exactly the capabilities that it declares."""

import inspect

import pytest

from labctl.core.config import capabilities
from labctl.core.config.capabilities import RUNTIMES, Capability, has
from labctl.core.runtimes.docker.compose import ComposeRuntime
from labctl.core.runtimes.docker.containers import DockerRuntime
from labctl.core.runtimes.docker.swarm import SwarmRuntime
from labctl.core.runtimes.kubernetes.pods import KubernetesRuntime
from labctl.core.runtimes.process import ProcessRuntime
from labctl.core.runtimes.sim import SimRuntime

IMPLEMENTATIONS = {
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
    if issubclass(kind, Capability) and kind not in RUNTIMES.values()
]


@pytest.mark.parametrize("capability", CAPABILITIES)
def test_capability_has_no_default_methods(capability):
    own_methods = {name for name in vars(capability) if not name.startswith("_")}
    assert own_methods <= capability.__abstractmethods__


@pytest.mark.parametrize("name", RUNTIMES)
def test_implementation_is_complete_and_agrees_with_its_declaration(name):
    runtime = IMPLEMENTATIONS[name]
    assert not inspect.isabstract(runtime)
    inherited = {kind for kind in CAPABILITIES if issubclass(runtime, kind)}
    assert inherited == {kind for kind in CAPABILITIES if has(name, kind)}


@pytest.mark.parametrize("name", RUNTIMES)
def test_runtime_declares_who_makes_its_servers_and_where_they_run(name):
    assert has(name, capabilities.Provisioning) != has(name, capabilities.Adopted)
    assert has(name, capabilities.LocalServers) != has(name, capabilities.Containers)


@pytest.mark.parametrize("name", [None, "", "auto"])
def test_unchosen_runtime_has_no_capability(name):
    assert not any(has(name, kind) for kind in CAPABILITIES)
