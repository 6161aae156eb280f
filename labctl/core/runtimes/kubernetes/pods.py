"""Nodes as pods of a Kubernetes cluster, through its API server alone.

The pods match the StatefulSet that `labctl render kubernetes` writes, but we create
them ourselves: the controller would restart a killed pod before the others had voted,
and can only stop the highest-numbered pods. A pod that has exited is kept, along with
its output, until the node starts again.
"""

import os
import secrets
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import IO

from labctl.base.errors import CONFLICT, ENVIRONMENT, TIMED_OUT, LabError
from labctl.base.i18n.text import Text
from labctl.core.config import config_files
from labctl.core.config.capabilities import (
    KubernetesCapabilities,
)
from labctl.core.config.fault_ledger import environment as lab_environment
from labctl.core.config.server_files import ServerFiles
from labctl.core.config.topology import Topology, to_json
from labctl.core.runtimes.base import (
    DOWN,
    PAUSED,
    UP,
    HostSilent,
    LineTail,
    NodeRun,
    Signal,
    wait_until,
)
from labctl.core.runtimes.engine_clock import EngineClock
from labctl.core.runtimes.kubernetes import cluster, forwarding, manifests, objects
from labctl.core.runtimes.kubernetes.manifests import Object
from labctl.core.runtimes.kubernetes.objects import annotations_of
from labctl.core.runtimes.kubernetes.pod_output import PodOutput
from labctl.core.runtimes.kubernetes.pod_status import (
    container_of,
    exit_info,
    has_started,
    host_of,
    scheduling_obstacle,
    state_of,
    waiting_reason,
)
from labctl.core.runtimes.output import EventSource, LoggedEvents
from labctl.core.runtimes.owner import (
    BOOT,
    FOLDER,
    TOPOLOGY,
    has_labels,
    names_folder,
    ownership_labels,
    store_owner,
)
from labctl.core.runtimes.remote import (
    TAR_LOGS_SCRIPT,
    RemoteRuntime,
    logs_in,
    wipe_command,
)
from labctl.core.runtimes.servers import silent_hosts

_PAUSED_KEY = "quorumlab.paused"
_PROVISIONER_KEY = "volume.kubernetes.io/storage-provisioner"
_START_TIMEOUT_S = 180.0  # a host may have to fetch the image first
_SCHEDULING_S = 3.0  # a new claim or a freed host may change the scheduler's mind
_POLL_S = 0.1
_DISK_POD_LIFETIME_S = 600  # the lifetime of a pod that only mounts a disk
_IMAGE_ERRORS = (
    "ErrImagePull",
    "ImagePullBackOff",
    "InvalidImageName",
    "ErrImageNeverPull",
)
# Signal only the process that carries this boot's nonce, which is the node.
_SIGNAL_SCRIPT = (
    "for found in $(grep -lzs '^QUORUMLAB_BOOT={boot}$' /proc/[0-9]*/environ); do"
    " pid=${{found#/proc/}}; pid=${{pid%/environ}};"
    " [ $pid = $$ ] || kill -{name} $pid 2>/dev/null; done; true"
)
_SHARED_OBJECTS = (manifests.peers, manifests.clients, manifests.network_policy)


class Unschedulable(LabError):
    """No host can run a pod."""


def cluster_image() -> str:
    """Return the image for a new lab; the one that we build is only on this machine."""
    return os.environ.get("LABCTL_IMAGE", "").strip() or config_files.IMAGE


class KubernetesRuntime(RemoteRuntime, KubernetesCapabilities):
    """One lab's nodes as pods in a namespace of a cluster."""

    output: PodOutput

    def __init__(self, topology: Topology, folder: Path) -> None:
        """Manage this lab's pods; its local ports are forwarded to them."""
        self.cluster = cluster.connect(topology.engine, topology.namespace)
        super().__init__(topology, folder)
        self.clock = EngineClock(folder, self._clock_ms, resolution_ms=1000.0)
        self.output = PodOutput(self.cluster, self._pod, self.node_folder)
        self._avoided_hosts: set[str] = set()  # the cluster may think them healthy
        self._removal_notes: list[Text] = []
        describe = partial(objects.description, self.cluster, topology.lab)
        self.labels = ownership_labels(
            topology.lab, folder, self._existing_labels, describe
        )
        if (folder / "lab.json").exists():
            forwarding.ensure_forwarded(folder)

    def owns(self, labels: Mapping[str, str]) -> bool:
        """Return whether the resource with these labels belongs to this lab."""
        return has_labels(self.labels, labels) or names_folder(labels, self.folder)

    def event_source(self, sid: int) -> EventSource:
        """Return the pods' logs."""
        return LoggedEvents(self.output, self.folder)

    def configure(self, sid: int, members: str = "") -> None:
        """Write the zoo.cfg that the node's pod gets."""
        config_files.write_container_config(self.folder, self.topology, sid, members)

    def server_files(self, sid: int) -> ServerFiles:
        """Return the zoo.cfg that the node's pod mounts from the ConfigMap."""
        config_map = self.cluster.get(cluster.CONFIGS, self.prefix) or {}
        return self.files_given(sid, config_map.get("data", {}).get(f"{sid}.cfg", ""))

    def create(self) -> Iterator[Text]:
        """Create the ConfigMap, Services, network policy and volumes for the pods."""
        yield Text("cluster.at", self.cluster.location)
        self._check_names_are_free()
        store_owner(self.folder, self.labels)
        for sid in self.topology.sids:
            if not self.has_config(sid):
                self.configure(sid)
        texts = {sid: self._zoo_cfg(sid) for sid in self.topology.sids}
        objects.remember_namespace(self.cluster)
        annotation = {TOPOLOGY: to_json(self.topology)}
        self._apply(manifests.config_map(self.topology, texts), annotation)
        for make in _SHARED_OBJECTS:
            self._apply(make(self.topology))
        for sid in self.topology.sids:
            claim = manifests.volume_claim(self.topology, sid)
            if self.cluster.get(cluster.CLAIMS, claim["metadata"]["name"]) is None:
                self._apply(claim)
        forwarding.ensure_forwarded(self.folder)

    def start(self, sid: int) -> None:
        """Replace the node's pod with a new one on the same disk; wait for it."""
        old = self.cluster.get(cluster.PODS, f"{self.prefix}-{sid}")
        if old is not None:
            self._check_owner(old)
            self._remove_pod(f"{self.prefix}-{sid}")
        boot = secrets.token_hex(4)
        pod = self._new_pod(sid)
        env = {**lab_environment(self.folder, sid), "QUORUMLAB_BOOT": boot}
        container_of(pod)["env"] += [{"name": n, "value": v} for n, v in env.items()]
        self._apply(pod, {BOOT: boot})
        self._wait_for_pod(sid, pod["metadata"]["name"], has_started)

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node from inside its pod; KILL deletes a pod that is pending."""
        run = self.process_state(sid)
        pod = self.container_name(sid)
        if run.condition == DOWN:
            is_pending = run.exit_code is None and not run.is_removed
            if name == "KILL" and is_pending and not run.is_host_silent:
                self._remove_pod(pod)
            return
        wakes = run.condition == PAUSED and name in ("TERM", "CONT")
        if wakes:
            self._mark_paused(sid, None)
        for signal in dict.fromkeys([name, "CONT"] if wakes else [name]):
            command = _SIGNAL_SCRIPT.format(boot=run.boot, name=signal)
            self.cluster.run(pod, ["sh", "-c", command])
        if name == "STOP":
            self._mark_paused(sid, "yes")

    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Delete files from the node's disk, using a temporary pod."""
        with self._pod_with_disk(sid) as pod:
            return len(self.cluster.run(pod, wipe_command(patterns)).splitlines())

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the container in the node's pod."""
        pod = self._pod(sid)
        if pod is None:
            return NodeRun(DOWN, is_removed=True)
        run = NodeRun(DOWN, annotations_of(pod).get(BOOT, ""), host=host_of(pod))
        run = run._replace(exit_code=(exit_info(pod) or {}).get("exitCode"))
        if self.output.is_host_silent(sid, pod):
            return run._replace(is_host_silent=True)
        if exit_info(pod) is not None or not has_started(pod):
            return run
        is_paused = _PAUSED_KEY in annotations_of(pod)
        return run._replace(condition=PAUSED if is_paused else UP)

    def move_obstacle(self, sid: int) -> str:
        """Ask the scheduler about an idle pod, since we may not read volumes."""
        self._avoided_hosts.add(self.process_state(sid).host)
        try:
            with self._idle_pod(sid, lambda pod: bool(host_of(pod))):
                return ""
        except Unschedulable as error:
            return str(error.message.params["why"])

    def abandon(self, sid: int) -> None:
        """Delete the node's pod by force."""
        self._avoided_hosts.add(self.process_state(sid).host)
        self._remove_pod(self.container_name(sid))

    def log(self, sid: int, *, last: int) -> tuple[list[str], LineTail]:
        """Start following the log; return its last lines and the tail object."""
        _, tail = super().log(sid, last=0)
        return self.output.lines(sid, events=False)[-last:] if last else [], tail

    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Fetch the node's transaction logs, skipping their sparse regions."""
        if self.process_state(sid).is_host_silent:
            return []
        with self._pod_with_disk(sid) as pod:
            archive = self.cluster.run(pod, ["sh", "-c", TAR_LOGS_SCRIPT])
        return logs_in(BytesIO(archive))

    def last_output(self, sid: int) -> str:
        """Return the pod's last log line, or else why Kubernetes stopped it."""
        lines = [line.strip() for line in self.output.lines(sid, events=False) if line]
        termination = exit_info(self._pod(sid) or {}) or {}
        reason = termination.get("message") or termination.get("reason") or ""
        return lines[-1] if lines else str(reason)

    def remove(self) -> list[str]:
        """Delete all of this lab's Kubernetes objects, including its volumes."""
        self._removal_notes = [
            Text("cluster.forced", {"host": host, "nodes": sids})
            for host, sids in silent_hosts(self, self.topology.sids).items()
        ]
        own_resources = objects.resources(self.cluster, self.topology.lab, self.owns)
        if not own_resources:
            self._removal_notes.append(Text("cluster.empty", self.cluster.location))
        objects.remove(self.cluster, own_resources)
        forwarding.end(self.folder)
        return [resource.name for resource in own_resources]

    def removal_notes(self) -> list[Text]:
        """Name the pods whose end no host has confirmed."""
        return self._removal_notes

    def _check_names_are_free(self) -> None:
        """Raise LabError if somebody else's object has a name that the lab needs."""
        topology = self.topology
        needed = [manifests.config_map(topology, {})]
        needed += [make(topology) for make in _SHARED_OBJECTS]
        for sid in topology.sids:
            needed += [manifests.volume_claim(topology, sid), self._new_pod(sid)]
        names = {(item["kind"], item["metadata"]["name"]) for item in needed}
        for kind in sorted({kind for kind, _ in names}):
            for item in self.cluster.list_by_labels(cluster.KINDS[kind], {}):
                if (kind, item["metadata"]["name"]) in names:
                    self._check_owner(item)

    def _check_owner(self, item: Object) -> None:
        marks = annotations_of(item)
        if not self.owns(marks):
            key = "cluster.held" if FOLDER in marks else "cluster.held.stranger"
            params = {"name": item["metadata"]["name"], "folder": marks.get(FOLDER)}
            raise LabError.of(key, CONFLICT, "cluster.held.hint", **params)

    def _apply(self, manifest: Object, marks: Mapping[str, str] = {}) -> None:
        manifest["metadata"]["annotations"] = {**self.labels, **marks}
        self.cluster.apply(manifest)

    def _zoo_cfg(self, sid: int) -> str:
        settings = config_files.ensemble_settings(self.folder, sid)
        lab_lines = config_files.lab_lines(self.topology.lab, "stderr")
        added = config_files.missing_defaults(lab_lines, settings)
        return manifests.zoo_cfg(self.topology, sid, settings) + "\n".join(added) + "\n"

    def _pod(self, sid: int) -> Object | None:
        pod = self.cluster.get(cluster.PODS, f"{self.prefix}-{sid}")
        return pod if pod and self.owns(annotations_of(pod)) else None

    def _new_pod(self, sid: int) -> Object:
        """Return a pod without restarts or probes, so it can stay killed or paused."""
        pod = manifests.pod_of(self.topology, sid)
        container = container_of(pod)
        del container["startupProbe"], container["livenessProbe"]
        container["image"] = self.topology.image or cluster_image()
        if container["image"].startswith("quorumlab/node:"):  # stored before 0.8
            container["imagePullPolicy"] = "Never"  # on Docker Hub, it is not ours
        if self._avoided_hosts:
            pod["spec"]["affinity"] = manifests.avoiding(self._avoided_hosts)
        # In a namespace of its own the node would be process 1, which no signal ends.
        pod["spec"] |= {"restartPolicy": "Never", "shareProcessNamespace": True}
        return pod

    def _wait_for_pod(
        self, sid: int, name: str, is_ready: Callable[[Object], bool]
    ) -> None:
        """Wait for a new pod of this node; LabError as soon as that is hopeless."""
        began_s = time.monotonic()
        while (pod := self.cluster.get(cluster.PODS, name)) and not is_ready(pod):
            waited_s = time.monotonic() - began_s
            params = {"pod": name, "why": waiting_reason(pod), **self.cluster.location}
            if state_of(pod).get("waiting", {}).get("reason") in _IMAGE_ERRORS:
                params["image"] = container_of(pod)["image"]
                raise LabError.of("cluster.no-image", ENVIRONMENT, **params)
            if waited_s > _SCHEDULING_S:
                obstacle = scheduling_obstacle(pod)
                if obstacle and not self._awaits_volume(sid, obstacle):
                    params["why"] = obstacle
                    raise Unschedulable.of("cluster.no-host", ENVIRONMENT, **params)
                if self.output.is_host_silent(sid, pod):
                    raise HostSilent.of("host.lost", ENVIRONMENT, host=host_of(pod))
            if waited_s > _START_TIMEOUT_S:
                raise self._timeout_error(pod, params)
            time.sleep(_POLL_S)

    def _timeout_error(self, pod: Object, params: Mapping[str, object]) -> LabError:
        """Report a pod that has not started; one with a host may lack its disk."""
        message = Text("cluster.waits", {**params, "limit": int(_START_TIMEOUT_S)})
        hint = Text("cluster.waits.hint", params)
        if host_of(pod):
            lost = " ".join(sorted(self._avoided_hosts)) or "HOST"
            hint = Text("cluster.waits.disk", {**params, "details": hint, "host": lost})
        return LabError(message, hint, TIMED_OUT)

    def _awaits_volume(self, sid: int, obstacle: str) -> bool:
        """Return whether a pod only lacks a volume that is there, or is being made."""
        if "unbound" not in obstacle:
            return False
        name = manifests.volume_claim(self.topology, sid)["metadata"]["name"]
        claim = self.cluster.get(cluster.CLAIMS, name)
        return claim is not None and (
            "volumeName" in claim["spec"] or _PROVISIONER_KEY in annotations_of(claim)
        )

    def _remove_pod(self, name: str) -> None:
        """Delete a pod, and wait until its name can be reused."""
        self.cluster.delete(cluster.PODS, name)
        wait_until(lambda: not self.cluster.get(cluster.PODS, name), _START_TIMEOUT_S)

    def _mark_paused(self, sid: int, mark: str | None) -> None:
        marks = {"annotations": {_PAUSED_KEY: mark}}
        self.cluster.patch(cluster.PODS, f"{self.prefix}-{sid}", {"metadata": marks})

    def _pod_with_disk(self, sid: int) -> AbstractContextManager[str]:
        """Provide a pod that mounts the node's disk: its own, or an idle one."""
        if self.process_state(sid).condition != DOWN:
            return nullcontext(self.container_name(sid))
        return self._idle_pod(sid, has_started)

    @contextmanager
    def _idle_pod(self, sid: int, is_ready: Callable[[Object], bool]) -> Iterator[str]:
        """Yield the name of a temporary pod that only mounts the node's disk."""
        pod = self._new_pod(sid)
        name = pod["metadata"]["name"] = f"{self.prefix}-{sid}-disk"
        del pod["spec"]["hostname"], pod["spec"]["subdomain"]  # not a server
        pod["spec"]["activeDeadlineSeconds"] = _DISK_POD_LIFETIME_S
        container_of(pod)["command"] = ["sleep", str(_DISK_POD_LIFETIME_S)]
        self._apply(pod)
        try:
            self._wait_for_pod(sid, name, is_ready)
            yield name
        finally:
            self._remove_pod(name)

    def _clock_ms(self) -> float:
        return self.cluster.server_time_s() * 1000

    def _existing_labels(self) -> Mapping[str, str]:
        config = self.cluster.get(cluster.CONFIGS, self.prefix)
        return annotations_of(config) if config else {}
