"""The Docker runtime on an engine that refuses single requests."""

import io
import os
import subprocess
import tarfile
from shutil import which
from types import SimpleNamespace

import pytest
from docker.errors import APIError, NotFound

from labctl.base.errors import LabError
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.topology import LabSpec, plan
from labctl.core.events.fault_kinds import CONTAINER_FAULTS
from labctl.core.events.lab_events import FaultSet
from labctl.core.faults.inject import inject
from labctl.core.runtimes.base import UP, ImpairmentRefused, NodeRun
from labctl.core.runtimes.docker import containers as runtimes
from labctl.core.runtimes.docker import impairment
from labctl.core.runtimes.docker.build_context import pack

MEMORY = 8 << 30
CLIENT = SimpleNamespace(info=lambda: {"MemTotal": MEMORY})
CUT = {"to": 2, "action": "cut"}
LIMIT = {"to": 0, "action": "limit", "memory": 0, "cpus": 0.5}


def podman_container():
    def update(**_limits):
        raise NotFound("Not Found")

    return SimpleNamespace(update=update, attrs={"HostConfig": {"Memory": 0}})


def test_engine_without_updates_refuses_limits_only():
    impairment.set_limits(CLIENT, podman_container(), [CUT])
    impairment.set_limits(CLIENT, podman_container(), [])
    with pytest.raises(LabError, match="cannot change the limits"):
        impairment.set_limits(CLIENT, podman_container(), [LIMIT])


def test_limit_that_the_engine_refuses_leaves_no_fault_to_heal(tmp_path, monkeypatch):
    def update(**_limits):
        raise APIError("no cpu controller")

    # Podman 5 lists the limit although it has refused it, and refuses to lift it too.
    node = SimpleNamespace(update=update, attrs={"HostConfig": {"CpuQuota": 50_000}})
    runtime = SimpleNamespace(
        folder=tmp_path,
        name="docker",
        process_state=lambda _sid: NodeRun(UP),
    )
    monkeypatch.setattr(
        "labctl.core.runtimes.servers.impair",
        lambda _runtime, _sid, items: impairment.set_limits(CLIENT, node, items),
    )
    lab = SimpleNamespace(
        folder=tmp_path,
        runtime=runtime,
        suffix="",
        nodes=lambda *_, among: list(among),
        condition=lambda _sid: UP,
    )
    fault = FaultSet("f1", "limit", (1,), (), "cpus 0.5", 0)
    with pytest.raises(ImpairmentRefused, match="no cpu controller"):
        inject(lab, fault, CONTAINER_FAULTS, {1: [LIMIT | {"id": "f1"}]})
    assert list(Ledger(tmp_path)) == []


@pytest.mark.parametrize(
    ("limits", "lifted"),
    [
        ({"Memory": 64 << 20}, {"mem_limit": MEMORY, "memswap_limit": MEMORY}),
        ({"CpuQuota": 50_000}, {"cpu_quota": -1}),
    ],
)
def test_only_the_limit_that_was_set_is_lifted(limits, lifted):
    updates = []
    node = SimpleNamespace(
        update=lambda **values: updates.append(values) or {},
        attrs={"HostConfig": limits},
    )
    impairment.set_limits(CLIENT, node, [CUT])
    assert updates == [lifted]


@pytest.mark.skipif(os.name == "nt", reason="the script runs on the engine's host")
def test_refused_rules_can_be_undone_on_a_host_without_iptables(tmp_path):
    def exit_code(impairments):
        command = [which("sh"), "-c", impairment.script(impairments, str)]
        no_tools = {"PATH": str(tmp_path)}
        return subprocess.run(command, env=no_tools, check=False).returncode

    assert exit_code([CUT]) != 0
    assert exit_code([]) == 0


class OneContainer:
    """An engine with at most one container, which refuses the request `refused`."""

    id = short_id = "c"

    def __init__(self, labels, files):
        self.labels, self.files = labels, files
        self.status = "exited"  # "": there is no container
        self.refused = ""

    def _request(self, name):
        if name == self.refused:
            raise APIError(f"{name} failed")

    def create(self, _sid, _boot, _entrypoint):
        self._request("create")
        self.status = "created"
        return self

    def get_archive(self, _path):
        self._request("get_archive")
        conf = {name: text for name, text in self.files.items() if "conf/" in name}
        return [pack({"conf/": b"", **conf})], {}

    def put_archive(self, _path, archive):
        self._request("put_archive")
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            for member in filter(tarfile.TarInfo.isfile, tar):
                self.files[member.name] = tar.extractfile(member).read()

    def start(self):
        self._request("start")
        self.status = "running"

    def remove(self, **_options):
        self._request("remove")
        self.status, self.files = "", {}


@pytest.mark.parametrize(
    "step", ["get_archive", "remove", "create", "put_archive", "start"]
)
def test_reconfigured_members_survive_a_failed_start(step, tmp_path, monkeypatch):
    monkeypatch.setattr(
        "labctl.core.runtimes.docker.provisioned.connect", lambda _url: None
    )
    topology = plan(LabSpec(nodes=3), "x", "docker", tmp_path)._replace(dynamic=True)
    runtime = runtimes.DockerRuntime(topology, tmp_path)
    labels = {**runtime.labels, runtimes.NODE: "1"}
    engine = OneContainer(labels, {})
    runtime._container_by_name = lambda _sid: engine if engine.status else None
    runtime._new_container = engine.create
    runtime.output.lines = lambda _sid, **_options: []
    runtime.configure(1)
    engine.status, engine.files = "exited", {"conf/zoo.cfg": b"after a reconfig"}

    engine.refused = step
    with pytest.raises(LabError):
        runtime.start(1)
    engine.refused = ""
    runtime.start(1)
    assert engine.status == "running"
    assert engine.files.get("conf/zoo.cfg") == b"after a reconfig"
