"""What a lab says of Compose's containers, on an engine that has only attributes."""

from hashlib import sha256
from types import SimpleNamespace

import pytest
from docker.errors import NotFound
from docker.models.containers import Container

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.base.system import clock
from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.events.lab_events import FaultHealed, FaultSet
from labctl.core.events.recorder import Recorder, read_events
from labctl.core.lab import runs
from labctl.core.lab.fault_sync import end_faults_of_removed_containers
from labctl.core.lab.open_lab import find_topology
from labctl.core.runtimes.docker import (
    compose,
    compose_lab,
    control,
    engine,
)
from labctl.core.runtimes.docker.compose_services import PROJECT, SERVICE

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
        self.version = "2.29.1"  # of Compose
        self.all = []
        self.volume_names = set()
        self.containers = SimpleNamespace(list=self._list, get=self._get)
        self.api = SimpleNamespace(containers=self._summaries)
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
                    "com.docker.compose.version": self.version,
                    "quorumlab.reads": "QUORUMLAB_LAB",
                },
                "Entrypoint": None,
                "Cmd": ["zkServer.sh", "start-foreground"],
                "Hostname": f"zoo{sid}",
                "WorkingDir": "/opt/zookeeper",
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
        return find_topology(name, self.folder, Console("en"))

    def runtime(self):
        return compose.ComposeRuntime(self.topology(), self.folder)

    def close(self):
        pass

    def _list(self, filters, **_options):
        def matches(container):
            labels = container.labels
            known = {*labels, *(f"{key}={value}" for key, value in labels.items())}
            if networks := filters.get("network"):
                return not control.networks_of(container).keys().isdisjoint(networks)
            return known.issuperset(filters.get("label", ()))

        return list(filter(matches, self.all))

    def _summaries(self, filters, **_options):
        """As Podman lists containers: without their HostConfig."""
        return [{"Id": c.id, "Labels": c.labels} for c in self._list(filters)]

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
    monkeypatch.setattr("labctl.core.lab.open_lab.default_runtime", lambda: "docker")
    monkeypatch.setattr(engine, "endpoint", lambda: "unix:///fake")
    monkeypatch.setattr(engine, "address", lambda: "127.0.0.1")
    monkeypatch.setattr(control, "file_chunks", lambda *_: [])
    for module in (engine, compose):
        monkeypatch.setattr(module, "connect", lambda *_: fake)
        monkeypatch.setattr(module, "clock_ms", lambda _: clock.now_ms())
    return fake


def refusal(action):
    with pytest.raises(LabError) as caught:
        action()
    return f"{english(caught.value.message)}; {english(caught.value.hint)}"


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


def test_the_ending_note_gives_each_anonymous_volume_its_server_and_folder(docker):
    docker.up(data="anonymous", log="anonymous")
    note = english(docker.runtime().ending_note())
    for container in docker.all:
        service = container.labels[SERVICE]
        for volume in container.attrs["Mounts"]:
            assert f"{volume['Name']} ({service}:{volume['Destination']})" in note


@pytest.mark.parametrize(
    ("log_folder", "is_lost"), [("/datalog", False), ("/elsewhere", True)]
)
def test_advice_to_run_compose_up_warns_of_data_that_is_on_no_volume(
    docker, log_folder, is_lost
):
    docker.up(log="anonymous", ZOO_DATA_LOG_DIR=log_folder)
    for command in ("reconfig", "partition", "connect"):
        hint = english(docker.runtime().refusal(command, SIDS).hint)
        assert (f"in {log_folder}, where no" in hint) == is_lost


def test_down_does_not_advise_stopping_a_container_whose_data_is_in_memory(docker):
    docker.up()
    docker.all[1].attrs["HostConfig"]["Tmpfs"] = {"/datalog": ""}
    hint = english(docker.runtime().refusal("down").hint)
    assert hint.startswith("labctl pause all")
    assert "zoo2 in /datalog, because of tmpfs" in hint


def set_fault(folder, sids):
    Ledger(folder).add(Entry("f1", "cut", "", commands={sid: {} for sid in sids}))
    Recorder("lab", folder).record(FaultSet("f1", "cut", sids, (), "", 0))


def healed(folder):
    return [record.event for record in read_events(folder, "FaultHealed")]


def test_two_running_projects_with_one_lab_name_are_refused(docker):
    docker.up("first")
    docker.topology()
    docker.up("second")
    message = refusal(docker.topology)
    assert "first, second" in message
    assert "docker stop second_zoo1_1 second_zoo2_1 second_zoo3_1 " in message


def test_a_change_of_project_is_reported_once_and_ends_the_faults(docker, capsys):
    docker.up("first")
    docker.topology()
    set_fault(docker.folder, SIDS)
    for container in docker.all:
        container.attrs["State"]["Status"] = "exited"
    docker.up("second")
    assert [docker.topology().source for _ in range(2)] == ["second", "second"]
    remarks = " ".join(capsys.readouterr().err.split())
    assert remarks.count("is now the compose project second, and no longer first") == 1
    assert Ledger(docker.folder).active() == []
    assert healed(docker.folder) == [FaultHealed("f1", "node-gone")]


@pytest.mark.parametrize(
    ("removed", "recreated", "ends"),
    [
        ((), (), False),
        ((1,), (2,), False),
        ((1, 3), (), True),
        ((), (1, 3), True),
        ((1,), (3,), True),
    ],
)
def test_a_fault_ends_with_the_last_of_its_containers(docker, removed, recreated, ends):
    docker.up()
    runtime = docker.runtime()
    set_fault(docker.folder, (1, 3))
    for sid in recreated:
        docker.all[sid - 1].attrs["Created"] = "2200-01-01T00:00:00.000000000Z"
    docker.all = [c for sid, c in enumerate(docker.all, 1) if sid not in removed]
    assert bool(end_faults_of_removed_containers(runtime)) == ends
    assert bool(Ledger(docker.folder).active()) != ends
    assert healed(docker.folder) == [FaultHealed("f1", "node-gone")] * ends


def test_only_the_services_without_a_lab_are_told_to_join_the_others(docker):
    docker.up(labs=("mine", "", ""))
    hint = english(compose_lab.not_joined_hint(docker, "default"))
    assert "runs our image in zoo2, zoo3," in hint
    assert "QUORUMLAB_LAB: mine " in hint
    assert "--lab mine" in hint


def test_a_member_with_another_lab_name_is_shown_with_that_name(docker):
    docker.up(labs=("lab", "lba", "lab"))
    assert "zoo2 has QUORUMLAB_LAB: lba," in refusal(docker.topology)


def test_a_project_that_has_moved_to_another_lab_is_shown_with_that_name(docker):
    docker.up()
    docker.topology()
    docker.all.clear()
    docker.up(labs=("new",) * 3)
    assert "zoo1 has QUORUMLAB_LAB: new," in refusal(docker.topology)


def test_same_host_name_on_another_network_is_not_a_missing_member(docker):
    docker.up("ours")
    docker.all.pop()
    docker.up("theirs", labs=("other",) * 3)
    for container in docker.all:
        del container.labels[PROJECT], container.labels[SERVICE]
    assert docker.topology().sids == SIDS


def test_why_says_what_containers_lack_as_status_does(docker):
    docker.up(labs=("",) * 3)
    message = refusal(lambda: runs.find("", "lab", Console("en")))
    assert "add QUORUMLAB_LAB: lab " in message


@pytest.mark.parametrize(
    ("version", "program"), [("1.29.2", "docker-compose"), ("2.29.1", "docker compose")]
)
def test_hints_name_the_compose_that_made_the_containers(docker, version, program):
    docker.version = version
    docker.up(labs=("",) * 3)
    assert f"{program} -p p up" in english(compose_lab.not_joined_hint(docker, "lab"))
    docker.all.clear()
    docker.up()
    runtime = docker.runtime()
    for command in ("down", "reconfig", "partition"):
        assert f"{program} -p p " in english(runtime.refusal(command).hint)
    docker.all.clear()
    assert f"{program} -p p up" in english(runtime.refusal("start", SIDS).hint)
    assert f"{program} -p p up" in english(runtime.ending_note())


@pytest.mark.parametrize(
    ("files", "options"),
    [
        ("/p/compose.yaml,/p/compose.override.yaml", ""),
        ("/p/my stack.yml", ' -f "my stack.yml"'),
        ("docker-compose.yml,lab.yml", " -f docker-compose.yml -f lab.yml"),
    ],
)
def test_hints_name_the_files_that_compose_would_not_find(docker, files, options):
    docker.up()
    for container in docker.all:
        container.labels["com.docker.compose.project.config_files"] = files
    hint = english(docker.runtime().refusal("down").hint)
    assert f"docker compose{options} -p p down" in hint


def test_advice_on_invalid_settings_warns_of_data_that_is_on_no_volume(
    docker, monkeypatch
):
    docker.up(ZOO_DATA_LOG_DIR="/elsewhere")
    monkeypatch.setattr(compose_lab, "refusal_of", lambda _: "tickTime is invalid")
    assert "without the data of zoo1, zoo2, zoo3 in /else" in refusal(docker.topology)


@pytest.mark.parametrize(
    "mistake", ["ZOO_MY_ID=7", "ZOO_MY_ID=2", "ZOO_SERVERS=", "ZOO_SERVERS=server.3=x"]
)
def test_one_odd_container_is_the_member_with_its_host_name(docker, capsys, mistake):
    docker.up()
    docker.all[2].attrs["Config"]["Env"].append(mistake)
    docker.all.reverse()  # it must not win its id by coming first
    runtime = docker.runtime()
    assert [runtime.services[sid].name for sid in SIDS] == ["zoo1", "zoo2", "zoo3"]
    assert "zoo3" in capsys.readouterr().err


def test_odd_majority_is_no_lab(docker):
    docker.up()
    for container in docker.all[1:]:
        container.attrs["Config"]["Env"].append("ZOO_MY_ID=7")
    assert "ZOO_SERVERS has no server.7" in refusal(docker.topology)
