"""Compose files and Swarm stacks, with .env, env_file, extends and overrides."""

import posixpath
import re
from collections.abc import Iterator
from contextlib import suppress

from labctl.diagnosis.archives.held import Place
from labctl.diagnosis.doctor.forms.container import SLOT, is_zookeeper, start
from labctl.diagnosis.doctor.forms.environment import (
    Variables,
    dotenv,
    interpolated,
    variables_of,
)
from labctl.diagnosis.doctor.forms.zoo_cfg import FILE_NAMES
from labctl.diagnosis.doctor.located import ABSENT, Located, documents, first_file
from labctl.diagnosis.doctor.model import Lifetime, Port, Server, Volume
from labctl.system.yaml_lines import YamlError

_CLIENT_VARIABLE = re.compile(r"ZOOKEEPER|(?:^|_)ZK(?:_|$)", re.IGNORECASE)
_APPENDED = ("volumes", "ports", "configs", "secrets", "extra_hosts")
_EXTENDS_MAX = 5


class Project:
    """A compose file and the files around it."""

    def __init__(self, path: Place, document: Located, variables: Variables) -> None:
        """`variables` come from .env files that were named; they beat the usual one."""
        self.folder = path.parent
        self.used = {one.path for one in variables.values()}  # files that it includes
        self.parsed: dict[str, Located] = {}
        self.variables = dotenv(self._file(".env")) | variables
        override = f"{path.name.removesuffix(path.suffix)}.override{path.suffix}"
        self.raw = _merged(document, self._yaml(override))
        self.document = interpolated(self.raw, self.variables)

    def servers(self) -> list[Server]:
        """Return its ZooKeeper servers."""
        services = (self.raw.get("services") or self.raw).entries
        whole = {name: self._extended(one) for name, one in services.items()}
        services = interpolated(self.raw.holding(whole), self.variables).entries
        every = [
            self._container(name, one)
            for name, one in services.items()
            if one.entries.keys() & {"image", "build", "extends"}
            or self.raw.get("services")
            or one.get("environment").value
        ]
        servers = [one for one in every if is_zookeeper(one) and one.copies]
        callers = [
            (one.name, name, value)
            for one in every
            for name, value in one.variables.items()
            if one.isolated and _CLIENT_VARIABLE.search(name) and one not in servers
        ]
        names = {name for one in every for name in one.names}
        networks = self.document.get("networks").entries.values()
        joins = self.raw.get("include") or any(one.get("external") for one in networks)
        for server in servers:
            service = services[server.name]
            server.callers = callers
            if server.isolated and not joins and not service.get("dns_search"):
                server.neighbours = names | _external_names(service)
            start(server)
        return servers

    def _file(self, name: str) -> Located:
        """Read a file of the project; an absolute path would be another machine's."""
        if name.startswith("/"):
            return ABSENT
        file = first_file(self.folder / posixpath.normpath(name.replace("\\", "/")))
        self.used.add(file.path)
        return file

    def _yaml(self, name: str) -> Located:
        if name not in self.parsed:
            file = self._file(name)
            self.parsed[name] = ABSENT
            with suppress(YamlError, IndexError):
                self.parsed[name] = documents(file.text, file.path)[0]
            if not self.parsed[name]:
                self.used.discard(file.path)
        return self.parsed[name]

    def _extended(self, service: Located) -> Located:
        """Return a service with its bases; `extends` stays if one is not here."""
        document = self.raw
        for _ in range(_EXTENDS_MAX):
            own = dict(service.entries)
            link = own.pop("extends", ABSENT)
            if file := link.get("file").text:
                document = self._yaml(file)
            base = document.get("services", (link.get("service") or link).text)
            if base:
                service = _merged(base, service.holding(own))
        return _merged(service, service.holding({"environment": ABSENT}))

    def _container(self, name: str, service: Located) -> Server:
        server = Server(name, service.where, image=service.get("image").text)
        copies = service.get("deploy", "replicas") or service.get("scale")
        server.copies = copies.number(1)
        if "$" in copies.text:
            server.miss(copies.text)
        if link := service.get("extends"):
            server.miss(link.get("file").text or "extends")
        if service.get("build"):
            server.miss("Dockerfile")
        for entry in _as_list(service.get("env_file")):
            path = (entry.get("path") or entry).text
            if file := self._file(path):
                server.variables |= dotenv(file, self.variables)
            else:
                server.miss(path)
        server.variables |= service.get("environment").entries
        command = (service.get(key).text for key in ("entrypoint", "command"))
        server.script = " ".join(command).strip()
        server.own_entrypoint = bool(service.get("entrypoint").text)
        limits = service.get("deploy", "resources", "limits")
        server.memory = service.get("mem_limit") or limits.get("memory")
        server.probes = [service.get("healthcheck", "test")]
        # Swarm puts these on machines of their own, where volumes and ports are local.
        placed = bool(service.get("deploy", "placement"))
        if not service.get("volumes_from"):
            volumes = {one.target: one for one in self._volumes(service, placed=placed)}
            server.volumes = [*volumes.values()]
        server.network = self.raw.path
        server.names = _names(name, service, server.copies)
        server.isolated = service.get("network_mode").text in ("", "bridge") and (
            "host" not in service.get("networks").text.split()
        )
        if server.isolated:
            server.ports = [*_ports(service, name if placed else "")]
        return server

    def _volumes(self, service: Located, *, placed: bool) -> Iterator[Volume]:
        if service.get("volumes") and "cp-zookeeper" in service.get("image").text:
            # The image declares these as volumes, so they hide a mount of their parent.
            for target in ("/var/lib/zookeeper/data", "/var/lib/zookeeper/log"):
                yield Volume("", target, service.where, Lifetime.CONTAINER)
        for one in service.get("volumes").items:
            short = re.match(r"(?:((?:\w:(?=[\\/].*:/))?[^:]+):)?(/[^:]*)", one.text)
            source = (short[1] or "") if short else one.get("source").text
            target = short[2] if short else one.get("target").text
            declared = self.document.get("volumes", source)
            kinds = (one.get("type").text, declared.get("driver_opts", "type").text)
            shared = not placed and "{{" not in source + declared.get("name").text
            if "tmpfs" in kinds:
                yield Volume("tmpfs", target, one.where, Lifetime.RESTART)
            elif not source:
                yield Volume("", target, one.where, Lifetime.CONTAINER)
            elif re.search(r"^[.~$]|[/\\]", source):
                yield self._bind(source, target, one.where)._replace(shared=shared)
            else:
                yield Volume(source, target, one.where, shared=shared)
        for one in _as_list(service.get("tmpfs")):
            target = one.text.partition(":")[0]
            yield Volume("tmpfs", target, one.where, Lifetime.RESTART)
        for kind in ("configs", "secrets"):
            for one in service.get(kind).items:
                yield self._config(kind, one)

    def _bind(self, source: str, target: str, where: str) -> Volume:
        def read(name: str) -> Located:
            return self._file(re.sub(r"^\$\{?PWD\}?", ".", f"{source}/{name}"))

        files = [name for name in FILE_NAMES if read(name)]
        return Volume(source, target, where, read=read, files=files)

    def _config(self, kind: str, use: Located) -> Volume:
        name = (use.get("source") or use).text
        target = use.get("target").text or f"/{name}"
        declared = self.document.get(kind, name)
        if file := declared.get("file").text:
            return self._bind(file, target, use.where)
        content = declared.get("content")
        return Volume(f"{kind}: {name}", target, use.where, read=lambda _: content)


def _merged(base: Located, over: Located, key: str = "") -> Located:
    """Merge one file or service into another, as compose does."""
    if key == "environment":
        return (over or base).holding(variables_of(base) | variables_of(over))
    if key in _APPENDED and base.items:
        return base.holding(base.items + over.items)
    if not base.entries or not over.entries:
        return over or base
    names = base.entries | over.entries
    both = {name: _merged(base.get(name), over.get(name), name) for name in names}
    return over.holding(both)


def _as_list(value: Located) -> list[Located]:
    return value.items or ([value] if value.text else [])


def _names(name: str, service: Located, copies: int) -> set[str]:
    names = {name, service.get("container_name").text}
    hostname = service.get("hostname").text.replace(" ", "")
    names |= {hostname.replace(SLOT, str(slot + 1)) for slot in range(copies)}
    for network in service.get("networks").entries.values():
        for key in ("aliases", "ipv4_address", "ipv6_address"):
            names.update(network.get(key).text.split())
    return {one.lower() for one in names if one}


def _external_names(service: Located) -> set[str]:
    """Return the names that a service is told about besides those of the project."""
    lists = [service.get(key) for key in ("extra_hosts", "links", "external_links")]
    words = " ".join(one.text or " ".join(one.entries) for one in lists)
    return set(re.split("[ :=]", words.lower()))


def _ports(service: Located, machine: str) -> Iterator[Port]:
    for one in service.get("ports").items:
        address, outer, inner = f"::{one.text}".partition("/")[0].rsplit(":", 2)
        if outer:
            address = address.strip(":").replace("0.0.0.0", "")
            address = address or service.get("profiles").text  # may be alternatives
            yield Port(address, outer, inner, one.where)
        elif outer := one.get("published").text:
            address = machine if one.get("mode").text == "host" else ""
            address = address or one.get("host_ip").text
            yield Port(address, outer, one.get("target").text, one.where)
