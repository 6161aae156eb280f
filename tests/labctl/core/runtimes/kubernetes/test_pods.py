"""The Kubernetes runtime on a cluster in memory: silent hosts, scheduling, removal."""

import json
import time
from types import SimpleNamespace

import pytest
from docker.auth import resolve_repository_name
from urllib3.exceptions import ReadTimeoutError

from labctl.base.errors import PARTLY, LabError
from labctl.base.i18n.text import ENGLISH, text
from labctl.core.config.topology import LabSpec, from_json, plan, to_json
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, UP, HostSilent
from labctl.core.runtimes.kubernetes import cluster, forwarding, objects, pods
from labctl.core.runtimes.registry import make_runtime, place

POD = "quorumlab-x-2"
EVENT = '{"seq":1}'


class Namespace(cluster.Cluster):
    """Runs each pod at once, on host "a" unless that is ruled out."""

    def __init__(self, name):
        super().__init__(None, "school", name)
        self.objects = {}
        self.silent_hosts = set()
        self.obstacle = ""  # why no new pod can be scheduled
        self.finalized = ()  # kinds whose objects outlast their deletion

    def get(self, kind, name):
        return self.objects.get((kind, name))

    def list_by_labels(self, kind, _labels):
        return [item for key, item in self.objects.items() if key[0] == kind]

    def apply(self, manifest):
        kind = cluster.KINDS[manifest["kind"]]
        manifest["metadata"]["uid"] = str(id(manifest))
        self.objects[kind, manifest["metadata"]["name"]] = manifest
        if kind == cluster.PODS and self.obstacle:
            unmet = {"status": "False", "reason": "Unschedulable"}
            message = f"{self.obstacle}. preemption: not helpful"
            manifest["status"] = {"conditions": [{**unmet, "message": message}]}
        elif kind == cluster.PODS:
            avoids_a = '"values": ["a"]' in json.dumps(manifest["spec"])
            manifest["spec"]["nodeName"] = "b" if avoids_a else "a"
            manifest["status"] = {"containerStatuses": [{"state": {"running": {}}}]}

    def delete(self, kind, name):
        if kind not in self.finalized:
            self.objects.pop((kind, name), None)

    def _log(self, pod, _query, _timeout_s):
        if self.get(cluster.PODS, pod)["spec"]["nodeName"] in self.silent_hosts:
            raise HostSilent.of("cluster.pod-silent", 3, pod=pod)
        yield f"{EVENT}\n".encode()

    def server_time_s(self):
        return time.time()


@pytest.fixture
def kube(tmp_path, monkeypatch):
    """A lab in the namespace `class`, in which n2 runs; `open` is a new command."""
    kube = SimpleNamespace(current="class")
    namespaces = {name: Namespace(name) for name in ("class", "other")}
    monkeypatch.setattr(
        cluster, "connect", lambda _place="", name="": namespaces[name or kube.current]
    )
    monkeypatch.setattr(forwarding, "ensure_forwarded", lambda _folder: None)
    monkeypatch.setattr(pods, "_SCHEDULING_S", -1)
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    monkeypatch.setenv("LABCTL_IMAGE", "registry/node:1")
    stored = to_json(place(plan(LabSpec(), "x", "kubernetes", tmp_path)))
    kube.topology = from_json(stored)
    kube.api = namespaces["class"]
    kube.open = lambda: make_runtime(kube.topology, tmp_path)
    list(kube.open().create())
    kube.open().start(2)
    return kube


def notes(runtime):
    return " ".join(text(note, ENGLISH) for note in runtime.removal_notes())


def started_container(kube, image):
    """Start n1 of a lab that has stored this image."""
    kube.topology = kube.topology._replace(image=image)
    kube.open().start(1)
    (container,) = kube.api.get(cluster.PODS, "quorumlab-x-1")["spec"]["containers"]
    return container


def test_default_image_is_not_on_a_public_registry(kube, monkeypatch):
    monkeypatch.delenv("LABCTL_IMAGE")
    registry, _ = resolve_repository_name(started_container(kube, "")["image"])
    assert registry == "localhost"


@pytest.mark.parametrize(
    ("image", "policy"),
    [("quorumlab/node:0.7.0", "Never"), ("school.test/quorumlab/node:0.7.0", None)],
)
def test_released_lab_pulls_only_an_image_that_the_user_chose(kube, image, policy):
    container = started_container(kube, image)
    assert (container["image"], container.get("imagePullPolicy")) == (image, policy)


def test_lab_keeps_its_namespace_and_image(kube, monkeypatch):
    kube.current = "other"
    monkeypatch.delenv("LABCTL_IMAGE")
    kube.open().start(1)
    (container,) = kube.api.get(cluster.PODS, "quorumlab-x-1")["spec"]["containers"]
    assert container["image"] == "registry/node:1"
    runtime = kube.open()
    assert f"pods/{POD}" in runtime.remove()
    assert (kube.api.objects, notes(runtime)) == ({}, "")
    assert objects.namespaces_with_labs() == []


def test_lab_of_an_earlier_release_says_where_it_found_nothing(kube):
    kube.topology = kube.topology._replace(namespace="", image="")
    assert json.loads(to_json(kube.topology))["v"] == 1
    kube.current = "other"
    runtime = kube.open()
    assert runtime.remove() == []
    assert "nothing of this lab was in namespace other" in notes(runtime)


def test_removal_that_the_cluster_does_not_confirm_is_an_error(kube, monkeypatch):
    monkeypatch.setattr(objects, "_REMOVAL_TIMEOUT_S", 0)
    kube.api.finalized = [cluster.CLAIMS]
    with pytest.raises(LabError, match="still has persistentvolumeclaims/") as caught:
        kube.open().remove()
    assert caught.value.code == PARTLY


def test_node_on_a_silent_host_is_down_and_keeps_its_history(kube):
    assert kube.open().process_state(2).condition == UP
    assert kube.open().history(2) == [EVENT]
    kube.api.silent_hosts.add("a")
    runtime = kube.open()
    run = runtime.process_state(2)
    assert (run.condition, run.host, run.is_host_silent) == (DOWN, "a", True)
    assert (runtime.history(2), [*runtime.open_txn_logs(2)]) == ([EVENT], [])
    runtime.send_signal(2, "KILL")
    with pytest.raises(HostSilent):
        servers.start(runtime, 2)
    assert kube.api.get(cluster.PODS, POD)["spec"]["nodeName"] == "a"
    runtime.remove()
    assert "left on host a: the pods of n2 were deleted by force" in notes(runtime)


def test_abandoned_node_starts_on_another_host(kube):
    kube.api.silent_hosts.add("a")
    runtime = kube.open()
    assert runtime.move_obstacle(2) == ""
    runtime.abandon(2)
    servers.start(runtime, 2)
    run = runtime.process_state(2)
    assert (run.condition, run.host) == (UP, "b")


def test_asking_whether_a_volume_can_move_leaves_the_pod_alone(kube):
    kube.api.silent_hosts.add("a")
    kube.api.obstacle = "volume node affinity conflict"
    before = dict(kube.api.objects)
    assert kube.open().move_obstacle(2) == "volume node affinity conflict"
    assert kube.api.objects == before


@pytest.mark.parametrize(
    ("obstacle", "annotations", "expected"),
    [
        ("Insufficient cpu", {}, "no host can run .*: Insufficient cpu;"),
        ("unbound claims", {}, "no host can run .*: unbound claims;"),
        ("unbound claims", {pods._PROVISIONER_KEY: "csi"}, "still not running after"),
    ],
)
def test_pod_is_waited_for_only_while_its_volume_is_being_made(
    kube, monkeypatch, obstacle, annotations, expected
):
    monkeypatch.setattr(pods, "_START_TIMEOUT_S", -1)
    claim = kube.api.get(cluster.CLAIMS, "data-quorumlab-x-1")
    claim["metadata"]["annotations"] |= annotations
    kube.api.obstacle = obstacle
    with pytest.raises(LabError, match=expected):
        kube.open().start(1)


def test_moved_pod_that_lacks_its_disk_gets_the_wait_and_the_taint(kube, monkeypatch):
    kube.api.silent_hosts.add("a")
    runtime = kube.open()
    runtime.abandon(2)
    monkeypatch.setattr(pods, "_START_TIMEOUT_S", -1)
    monkeypatch.setattr(pods, "has_started", lambda _pod: False)
    expected = r"six minutes.* taint node a node\.kubernetes\.io/out-of-service="
    with pytest.raises(LabError, match=expected):
        runtime.start(2)


@pytest.mark.parametrize(
    ("status", "reply", "is_silent"),
    [
        (None, b"", True),
        (500, b"dial tcp: no route to host", True),
        (500, b"x509: certificate has expired", False),
        (403, b"cannot get pods/log", False),
    ],
)
def test_only_an_unanswered_log_request_means_a_silent_host(status, reply, is_silent):
    def send(*_):
        if status is None:
            raise ReadTimeoutError(None, "", "timed out")
        response = SimpleNamespace(
            status=status, read=lambda: reply, close=lambda: None
        )
        return SimpleNamespace(response=response)

    api = cluster.Cluster(None, "school", "class")
    api._request, api._send = lambda *_: (), send
    with pytest.raises(LabError) as caught:
        api.probe_host(POD)
    assert isinstance(caught.value, HostSilent) == is_silent
