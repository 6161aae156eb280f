"""What a lab says of Compose's containers, on an engine that has only attributes."""

from hashlib import sha256
from types import SimpleNamespace

import pytest
from docker.errors import NotFound
from docker.models.containers import Container

from labctl.i18n.text import text
from labctl.lab.open_lab import find_topology
from labctl.runtimes.docker import compose, compose_services, engine
from labctl.runtimes.docker.compose_services import PROJECT, SERVICE
from labctl.system import clock

SIDS = (1, 2, 3)
SERVERS = " ".join(f"server.{sid}=zoo{sid}:2888:3888;2181" for sid in SIDS)


def mount(kind, project, sid, folder):
    name = f"{project}_{folder[1:]}{sid}"
    if kind == "bind":
        return {"Type": "bind", "Source": f"/srv/{name}", "Destination": folder}
    if kind == "anonymous":
        name = sha256(name.encode()).hexdigest()
    return {"Type": "volume", "Name": name, "Destination": folder}


class Engine:
    """The containers and volumes that `compose up` would make."""

    def __init__(self, folder):
        self.folder = folder
        self.all = []
        self.volume_names = set()
        self.containers = SimpleNamespace(list=self._list, get=self._get)
        self.volumes = SimpleNamespace(get=self._volume, list=lambda **_: [])
        self.networks = SimpleNamespace(list=lambda **_: [])

    def up(self, project="p", labs=("lab",) * 3, data="named", log="named", **extra):
        for sid, lab in zip(SIDS, labs, strict=True):
            variables = {"ZOO_MY_ID": sid, "ZOO_SERVERS": SERVERS, "QUORUMLAB_LAB": lab}
            mounts = [
                mount(data, project, sid, "/data"),
                mount(log, project, sid, "/datalog"),
            ]
            self.volume_names |= {entry.get("Name") for entry in mounts}
            config = {
                "Env": [f"{key}={value}" for key, value in (variables | extra).items()],
                "Labels": {
                    PROJECT: project,
                    SERVICE: f"zoo{sid}",
                    "org.opencontainers.image.title": "quorumlab",
                    "quorumlab.reads": "QUORUMLAB_LAB",
                },
                "Entrypoint": None,
                "Cmd": ["zkServer.sh", "start-foreground"],
                "Hostname": f"zoo{sid}",
                "WorkingDir": "/data",
            }
            attrs = {
                "Id": f"{project}-{sid}",
                "Name": f"{project}_zoo{sid}_1",
                "Created": "2020-01-01T00:00:00.000000000Z",
                "Config": config,
                "State": {"Status": "running", "ExitCode": 0, "StartedAt": ""},
                "HostConfig": {"NetworkMode": project, "PortBindings": {}},
                "NetworkSettings": {"Networks": {project: {}}},
                "Mounts": mounts,
            }
            self.all.append(Container(attrs))

    def topology(self, name="lab"):
        return find_topology(name, self.folder)

    def runtime(self):
        return compose.ComposeRuntime(self.topology(), self.folder)

    def close(self):
        pass

    def _list(self, filters, **_options):
        def matches(container):
            labels = container.labels
            known = {*labels, *(f"{key}={value}" for key, value in labels.items())}
            return known.issuperset(filters.get("label", ()))

        return list(filter(matches, self.all))

    def _get(self, container_id):
        for container in self.all:
            if container.id == container_id:
                return container
        raise NotFound(container_id)

    def _volume(self, name):
        if name not in self.volume_names:
            raise NotFound(name)
        return name


@pytest.fixture
def docker(monkeypatch, tmp_path):
    fake = Engine(tmp_path / "lab")
    monkeypatch.delenv("LABCTL_RUNTIME", raising=False)
    monkeypatch.setattr("labctl.lab.open_lab.default_runtime", lambda: "docker")
    monkeypatch.setattr(engine, "endpoint", lambda: "unix:///fake")
    monkeypatch.setattr(engine, "address", lambda: "127.0.0.1")
    monkeypatch.setattr(compose_services, "read_file", lambda *_: b"")
    for module in (engine, compose):
        monkeypatch.setattr(module, "connect", lambda *_: fake)
        monkeypatch.setattr(module, "clock_ms", lambda _: clock.now_ms())
    return fake


def english(message):
    assert text(message, "zh")  # it has its parameters too
    return text(message, "en")


@pytest.mark.parametrize(
    ("data", "log", "variables", "lost"),
    [
        ("named", "named", {}, ""),
        ("bind", "named", {}, ""),
        ("named", "anonymous", {"ZOO_DATA_LOG_DIR": "/data/log"}, ""),
        ("anonymous", "anonymous", {}, "/data, /datalog"),
        ("named", "anonymous", {}, "/datalog"),
        ("anonymous", "bind", {}, "/data"),
        ("named", "named", {"ZOO_DATA_LOG_DIR": "/data2"}, "/data2"),
    ],
)
def test_down_promises_to_keep_the_data_only_if_both_folders_last(
    docker, data, log, variables, lost
):
    docker.up(data=data, log=log, **variables)
    runtime = docker.runtime()
    hint = english(runtime.refusal("down").hint)
    assert ("keeps their data" in hint) == (not lost)
    assert ("-p p stop" in hint) == bool(lost)
    assert not lost or f"zoo1, zoo2, zoo3 have in {lost}," in hint

    docker.all.clear()
    note = english(runtime.ending_note())
    assert ("starts its servers again" in note) == (not lost)


@pytest.mark.parametrize("log", ["named", "anonymous"])
def test_the_ending_note_names_the_volumes_of_the_logs_too(docker, log):
    docker.up(log=log)
    runtime = docker.runtime()
    docker.all.clear()
    note = english(runtime.ending_note())
    assert [name for name in docker.volume_names if note.count(name) != 1] == []

    docker.volume_names = {"p_data1", "p_data2", "p_data3"}
    assert "the rest is gone" in english(runtime.ending_note())
    docker.volume_names.clear()
    assert "has left no data" in english(runtime.ending_note())
