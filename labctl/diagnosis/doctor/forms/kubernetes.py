"""Kubernetes manifests: workloads with their ConfigMaps and Services, in any files."""

import re
from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor.forms import container as containers
from labctl.diagnosis.doctor.forms.container import ORDINAL
from labctl.diagnosis.doctor.forms.environment import variables_of
from labctl.diagnosis.doctor.forms.zoo_cfg import parse
from labctl.diagnosis.doctor.located import ABSENT, Located
from labctl.diagnosis.doctor.model import Lifetime, Pods, Server, Volume
from labctl.diagnosis.notation import Notation

_PROBES = ("startupProbe", "livenessProbe", "readinessProbe")
_VALUE_MAX = 20_000  # characters of a variable once $(OTHER) is filled in


def servers(objects: Sequence[Located]) -> list[Server]:
    """Return the servers in the manifests, plus one for each unmounted zoo.cfg."""
    non_jobs = [obj for obj in objects if obj.get("kind").text != "Job"]
    workloads = (_Workload(obj, objects) for obj in non_jobs)
    running = [server for workload in workloads for server in workload.servers()]
    mounted_files = {server.config.file.where for server in running}
    return running + [
        _server_from_config_map(obj, name)
        for obj in objects
        for name, file in obj.get("data").entries.items()
        if obj.get("kind").text == "ConfigMap"
        and re.search(r"\.cfg$|^zookeeper\.properties$", name)
        and re.search("dataDir|clientPort|tickTime", file.text)
        and file.where not in mounted_files
    ]


def _server_from_config_map(config_map: Located, name: str) -> Server:
    files = config_map.get("data")
    source = f"ConfigMap {_name(config_map)}"
    location = files.get(name).where
    server = Server(source, location, network=location, unread=["StatefulSet"])
    params = {"file": name, "source": source}
    server.notation = Notation(place=Text("doctor.place.inline", params))
    config = parse(files.get(name), lambda path: files.get(path.rpartition("/")[2]))
    containers.set_config(server, config)
    return server


def _name(obj: Located) -> str:
    return obj.get("metadata", "name").text


def _command(container: Located) -> str:
    return f"{container.get('command').text} {container.get('args').text}".strip()


class _Workload:
    """A StatefulSet, Deployment or Pod, and the objects that it may refer to."""

    def __init__(self, workload: Located, objects: Sequence[Located]) -> None:
        self.workload = workload
        self.objects = objects
        self.namespace = workload.get("metadata", "namespace").text
        self.spec = workload.get("spec")
        self.template = self.spec.get("template") or workload
        self.pod = self.template.get("spec")

    def servers(self) -> Iterator[Server]:
        """Yield the workload's ZooKeeper server, if any, ignoring sidecars."""
        name = _name(self.workload) or self.workload.get("kind").text
        for container in self.pod.get("containers").items:
            server = Server(name, container.where, image=container.get("image").text)
            server.script = _command(container)
            server.own_entrypoint = bool(container.get("command").text)
            self._add_variables(server, container)
            if containers.is_zookeeper(server):
                self._describe_pod(server, container)
                init_commands = map(_command, self.pod.get("initContainers").items)
                yield containers.configure(server, "\n".join(init_commands))
                return

    def _of_kind(self, kind: str) -> list[Located]:
        """Return the objects of a kind in this namespace, same-file ones first."""
        matching_objects = [
            obj
            for obj in self.objects
            if obj.get("kind").text == kind
            and len({obj.get("metadata", "namespace").text, self.namespace} - {""}) < 2
        ]
        return sorted(matching_objects, key=lambda obj: obj.path != self.workload.path)

    def _find_object(self, kind: str, name: str) -> Located:
        return next((obj for obj in self._of_kind(kind) if _name(obj) == name), ABSENT)

    def _data(self, reference: Located) -> Located:
        return self._find_object("ConfigMap", reference.get("name").text).get("data")

    def _add_variables(self, server: Server, container: Located) -> None:
        for ref in container.get("envFrom").items:
            data = self._data(ref.get("configMapRef"))
            for name, value in data.entries.items():
                server.variables[ref.get("prefix").text + name] = value
            if secret := ref.get("secretRef", "name").text:
                server.mark_unread(f"Secret {secret}")
            elif not data:
                server.mark_unread(f"ConfigMap {ref.get('configMapRef', 'name').text}")
        env = container.get("env")
        sources = {item.get("name").text: item.get("valueFrom") for item in env.items}
        for name, written in variables_of(env).items():
            source = sources.get(name, ABSENT)
            key = source.get("configMapKeyRef")
            field = source.get("fieldRef", "fieldPath").text
            text = re.sub(
                r"\$\((\w+)\)",
                lambda other: server.variable(other[1]).text or other[0],
                written.text,
                count=100,
            )
            if "pod-index" in field:
                text = ORDINAL
            elif field == "metadata.name" and name.endswith("_ID"):
                text = f"{server.name}-0"
            map_value = self._data(key).get(key.get("key").text) if key else ABSENT
            server.variables[name] = map_value or written.with_value(text[:_VALUE_MAX])

    def _describe_pod(self, server: Server, container: Located) -> None:
        copies = self.spec.get("replicas")
        server.copies = copies.number(1)
        server.network = f"namespace {self.namespace}"
        server.isolated = self.pod.get("hostNetwork").text != "true"
        server.memory = container.get("resources", "limits", "memory")
        server.probes = [container.get(probe, "exec", "command") for probe in _PROBES]
        server.volumes = [*map(self._volume, container.get("volumeMounts").items)]
        labels = self.template.get("metadata", "labels")
        services = [
            service
            for service in self._of_kind("Service")
            if (selector := service.get("spec", "selector").entries)
            and all(labels.get(key).text == selector[key].text for key in selector)
        ]
        server.names = {self.pod.get("hostname").text or server.name}
        server.names |= {*map(_name, services)}
        if copies and not copies.text.isdecimal():
            server.mark_unread("replicas")
        elif self.workload.get("kind").text == "StatefulSet":
            first = self.spec.get("ordinals", "start").number(0)
            server.names |= {f"{server.name}-{first + n}" for n in range(server.copies)}
            server.pods = self._pods(services, server.probes[-1].text)
            for name, value in server.variables.items():
                if first and value.text == ORDINAL:
                    server.variables[name] = value.with_value(f"{ORDINAL}+{first}")

    def _pods(self, services: list[Located], readiness: str) -> Pods:
        name = self.spec.get("serviceName")
        service = self._find_object("Service", name.text)
        is_published = service.get("spec", "publishNotReadyAddresses").text == "true"
        is_parallel = self.spec.get("podManagementPolicy").text == "Parallel"
        headless = [s for s in services if s.get("spec", "clusterIP").text == "None"]
        return Pods(
            selected=bool(services),
            service=name,
            headless=[*map(_name, headless)],
            ready_only_service="" if is_published else service.where,
            readiness=readiness,
            starts_in_order=not is_parallel,
        )

    def _volume(self, mount: Located) -> Volume:
        name = mount.get("name").text
        target = mount.get("mountPath").text
        part = mount.get("subPath").text
        volumes = {i.get("name").text: i for i in self.pod.get("volumes").items}
        volume = volumes.get(name, ABSENT)
        if not volume or name in map(
            _name, self.spec.get("volumeClaimTemplates").items
        ):
            return Volume(name, target, mount.where)
        for kind in ("emptyDir", "ephemeral"):
            if volume.get(kind):
                return Volume(kind, target, volume.where, Lifetime.RESTART)
        if claim := volume.get("persistentVolumeClaim", "claimName").text:
            is_shared = not mount.get("subPathExpr")
            return Volume(f"{claim}/{part}", target, volume.where, shared=is_shared)
        files: dict[str, Located] = {}
        for source in volume.get("projected", "sources").items or [volume]:
            if reference := source.get("configMap"):
                name = f"ConfigMap {reference.get('name').text}"
                data = self._data(reference)
                files |= {
                    item.get("path").text: data.get(item.get("key").text)
                    for item in reference.get("items").items
                    if data
                } or data.entries
        if part:
            files = {".": files[part]} if part in files else {}
        read = volume.with_value(files).get
        return Volume(name, target, volume.where, read=read, files=[*files])
