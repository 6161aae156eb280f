"""The Swarm runtime on a manager in memory; tests/e2e runs real services."""

import subprocess
from io import BytesIO
from threading import Event
from types import SimpleNamespace

import pytest
from docker.errors import NotFound

from labctl.base.errors import LabError
from labctl.base.i18n.text import ENGLISH, text
from labctl.core.config.topology import LabSpec, plan, with_roles
from labctl.core.operations.rollback import await_exit, running_boots
from labctl.core.runtimes.base import DOWN, PAUSED, UP
from labctl.core.runtimes.docker import provisioned, swarm_helpers
from labctl.core.runtimes.docker.swarm import SwarmRuntime, available_hosts
from labctl.core.runtimes.docker.swarm_tasks import STARTED_STATES, await_task


def host(name, state="ready", availability="active"):
    return {
        "ID": name,
        "Description": {"Hostname": f"host-{name}"},
        "Status": {"State": state, "Addr": f"{name}.example"},
        "Spec": {"Availability": availability},
    }


def task(number, state, exit_code=0, error=""):
    container = {"ContainerID": f"c{number}", "ExitCode": exit_code}
    return {
        "ID": f"t{number}",
        "CreatedAt": number,
        "Spec": {"ContainerSpec": {"Image": "sha256:old"}},
        "Status": {"State": state, "Err": error, "ContainerStatus": container},
    }


def service(tasks, labels=None):
    """Return a service on the worker, `b`."""
    template = {
        "Placement": {"Constraints": ["node.id == b"]},
        "RestartPolicy": {"Condition": "on-failure"},
    }
    attrs = {"Spec": {"Labels": labels, "TaskTemplate": template}}
    return SimpleNamespace(attrs=attrs, tasks=lambda: tasks, remove=lambda: None)


def frame(data, stream=1):
    return bytes([stream, 0, 0, 0]) + len(data).to_bytes(4) + data


def not_found(name):
    raise NotFound(name)


class Manager:
    """A Docker client whose engine is on the first of these hosts, and runs nothing."""

    base_url = ""
    containers = volumes = images = SimpleNamespace(get=not_found)

    def __init__(self, *hosts, is_manager=True):
        self.api = self
        self.hosts = hosts
        self.swarm = {"ControlAvailable": is_manager, "NodeID": hosts[0]["ID"]}
        self.nodes = SimpleNamespace(
            list=lambda: [SimpleNamespace(attrs=h) for h in hosts]
        )
        self.services = SimpleNamespace(get=self._service, create=self._run_helper)
        self.n2 = None
        self.logs = {}  # by task
        self.helpers = []  # the image and the command of each
        self.helper_exit_code = 0

    def info(self):
        return {"Swarm": self.swarm}

    def get(self, url, **_options):
        raw = BytesIO(self.logs.get(url.split("/")[2], b""))
        return SimpleNamespace(status_code=200, raw=raw, close=raw.close)

    def cut_worker(self):
        self.hosts[1]["Status"]["State"] = "down"

    def _service(self, name):
        return self.n2 if name.endswith("-2") else not_found(name)

    def _run_helper(self, image, command, **_options):
        self.helpers.append((image, command))
        return service([task(99, "complete", self.helper_exit_code)])


@pytest.fixture
def runtime(tmp_path, monkeypatch):
    """A lab in which n2 runs on a worker, after two earlier runs."""
    manager = Manager(host("a"), host("b"))
    monkeypatch.setattr(provisioned, "connect", lambda _url: manager)
    monkeypatch.setattr(provisioned, "resources", lambda *_: [])
    monkeypatch.setattr(
        "labctl.core.runtimes.docker.swarm.address", lambda: "127.0.0.1"
    )
    runtime = SwarmRuntime(plan(LabSpec(), "x", "swarm", tmp_path), tmp_path)
    tasks = [task(2, "failed", 137), task(3, "running"), task(1, "complete")]
    runtime.configure(2)
    manager.n2 = service(tasks, runtime.labels)
    return runtime


def test_ready_and_active_hosts_are_used_beginning_with_the_manager():
    manager = Manager(
        host("b"), host("c", "down"), host("d", "ready", "drain"), host("a")
    )
    hosts = available_hosts(manager)
    assert [(at, found.id) for at, found in hosts.items()] == [
        ("127.0.0.1", "b"),
        ("a.example", "a"),
    ]


def test_missing_swarm_suggests_docker_swarm_init():
    with pytest.raises(LabError, match="docker swarm init") as raised:
        available_hosts(Manager(host("a"), is_manager=False))
    assert raised.value.code == 3


def test_nodes_keep_their_hosts_when_the_members_change(tmp_path):
    topology = plan(LabSpec(nodes=2), "x", "swarm", tmp_path)
    nodes = tuple(node._replace(host=f"h{node.sid}") for node in topology.nodes)
    roles = dict.fromkeys((1, 2, 3), "participant")
    grown = with_roles(topology._replace(nodes=nodes), roles, tmp_path)
    assert [node.host for node in grown.nodes] == ["h1", "h2", "h1"]


@pytest.mark.parametrize(("name", "condition"), [("KILL", UP), ("STOP", PAUSED)])
def test_worker_gets_the_very_signal_from_an_image_that_it_has(
    runtime, name, condition
):
    runtime.send_signal(2, name)
    ((image, command),) = runtime.client.helpers
    assert (image, command[-3:]) == ("sha256:old", ["signal", "c3", name])
    assert runtime.process_state(2).condition == condition


def test_log_ends_with_the_newest_task(runtime):
    runtime.client.logs = {f"t{n}": frame(b"run %d\n" % n) for n in (1, 2, 3)}
    assert runtime.output.lines(2, events=False) == ["run 1", "run 2", "run 3"]
    assert runtime.last_output(2) == "run 3"


def test_log_that_the_swarm_refuses_is_no_error_of_the_server(runtime):
    runtime.client.logs["t3"] = frame(b"node b is not available\n", stream=3)
    assert runtime.output.lines(2, events=False) == ["node b is not available"]
    assert runtime.last_output(2) == ""


def test_reading_a_log_ends_when_the_swarm_notices_that_its_host_is_cut_off(runtime):
    test_is_over = Event()

    def get(*_args, **_options):
        runtime.client.cut_worker()
        test_is_over.wait()
        return SimpleNamespace(status_code=404, close=lambda: None)

    runtime.client.get = get
    assert runtime.output.lines(2, events=False) == []
    test_is_over.set()


def test_last_events_of_a_stopped_node_are_fetched_once_and_kept(runtime):
    runtime.client.n2.tasks()[1]["Status"]["State"] = "complete"
    runtime.client.logs["t99"] = frame(b'{"seq":1}\n')
    assert [*runtime.history(2)] == [*runtime.history(2)] == ['{"seq":1}']
    assert len(runtime.client.helpers) == 1
    runtime.client.cut_worker()
    assert [*runtime.history(2)] == ['{"seq":1}']


def test_node_on_a_silent_worker_is_down_without_an_exit_code(runtime):
    runtime.client.cut_worker()
    run = runtime.process_state(2)
    assert (run.condition, run.exit_code) == (DOWN, None)
    assert (run.host, run.is_host_silent) == ("host-b", True)


@pytest.mark.parametrize("trouble", ["", "silent", "failed"])
def test_volume_on_a_worker_counts_as_removed_only_once_confirmed(runtime, trouble):
    if trouble == "silent":
        runtime.client.cut_worker()
    runtime.client.helper_exit_code = int(trouble == "failed")
    removed = runtime.remove()
    notes = " ".join(text(note, ENGLISH) for note in runtime.removal_notes())
    assert removed == ([] if trouble else ["volume quorumlab-x-2-data"])
    assert notes.endswith("docker volume rm quorumlab-x-2-data") == bool(trouble)


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        ("No such image: sha256:new", "docker load -i node.tar on host-b"),
        ("dial tcp 127.0.0.1:0: connect: connection refused", "docker load -i"),
        ("port is taken", "failed on host host-b: port is taken"),
    ],
)
def test_task_that_a_worker_rejects_gets_its_reason(error, expected):
    rejected = service([task(1, "rejected", error=error)])
    with pytest.raises(LabError, match=expected):
        await_task(Manager(host("a"), host("b")), rejected, STARTED_STATES)


def test_worker_that_does_not_know_the_id_is_asked_for_a_tag(runtime):
    manager, tags = runtime.client, []
    manager.images = SimpleNamespace(get=lambda name: SimpleNamespace(id=name))
    manager.tag = lambda _id, repository, tag: tags.append(f"{repository}:{tag}")
    run_helper = manager.services.create

    def create(image, command, **_options):
        if image in tags:
            return run_helper(image, command)
        return service([task(9, "rejected", error=f"No such image: {image}")])

    manager.services.create = create
    runtime.send_signal(2, "KILL")
    assert [image for image, _ in manager.helpers] == ["127.0.0.1:0/quorumlab:old"]


@pytest.mark.slow  # it needs a POSIX shell
@pytest.mark.parametrize(
    ("command", "code"), [("true", 3), ("seq 4", 7), ("seq 500", 125), ("false", 1)]
)
def test_helper_reports_a_count_in_its_exit_code(command, code):
    args = ["sh", "-c", swarm_helpers._COUNT_SCRIPT, "sh", *command.split()]
    assert subprocess.run(args, check=False).returncode == code


def test_killed_run_has_ended_although_the_swarm_has_started_the_next(runtime):
    lab = SimpleNamespace(runtime=runtime)
    boots = running_boots(lab, [2])
    assert boots == {2: "t3"}
    runtime.client.n2 = service(
        [task(3, "failed", 137), task(4, "running")], runtime.labels
    )
    await_exit(lab, boots)
    assert running_boots(lab, [2]) == {2: "t4"}
