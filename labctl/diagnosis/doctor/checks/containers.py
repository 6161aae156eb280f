"""Checks of a server's container: variables, volumes, names, ports and probes."""

import difflib
import posixpath
import re
from collections.abc import Iterator

from labctl.base.system.ports import is_loopback
from labctl.diagnosis.doctor import repairs
from labctl.diagnosis.doctor.checks.settings import WHITELIST_KEY
from labctl.diagnosis.doctor.finding import Finding, consider, fix, unread
from labctl.diagnosis.doctor.model import (
    ANY_ADDRESS,
    IdSource,
    Lifetime,
    Server,
)
from node.image import dialects
from node.image.dialects import (
    BITNAMI,
    CONFLUENT,
    OFFICIAL,
    TRUTHY,
    Dialect,
    refused_confluent_variable,
)

_QUORUM_PROBE_PATTERN = re.compile(r"zkServer\.sh status|\b(?:srvr|stat|mntr)\b|ls\s+/")
_DATA_PATH = re.compile(r"data|(?:lib|mnt|bitnami)/zookeeper/?$|^/(?:zookeeper)?$")
_HOST_PORT = re.compile(r"(?<![\w.-])([\w.-]+):(\d{2,5})(?!\d)")
_BARE_PROPERTY = re.compile(  # ZooKeeper's system properties begin with zookeeper.
    r"-D(4lw\.commands\.whitelist|snapCount|skipACL|snapshot\.trust\.empty"
    r"|admin\.(?:enableServer|serverPort)|extendedTypesEnabled)="
)
_FOUR_LETTER_PROBE = re.compile(
    r"(?:echo|printf)\W+(?:n\W+)?(ruok|stat|mntr|conf|isro|envi|cons)\b"
)
_REPLY_CHECK = re.compile(r"grep|==|\[\[?\s|\btest\b")


def _variable_keys(dialect: Dialect) -> dict[str, str]:
    special_keys = {dialect.my_id: "myid", dialect.servers: "server.N"}
    return dialect.keys | special_keys | {dialect.client_port: "clientPort"}


def _check_variables(server: Server) -> Iterator[Finding]:
    """Report environment variables that resemble the image's but have no effect."""
    dialect = server.dialect
    if dialect is None:
        return
    key_by_variable: dict[str, str] = {}
    for image in dialects.DIALECTS:
        key_by_variable |= _variable_keys(image)
    key_by_variable |= dict.fromkeys(("ZOO_ID", "ZK_ID", "ZOOKEEPER_ID"), "myid")
    names = {key: name for name, key in _variable_keys(dialect).items()}
    scripts = " ".join((server.script, *(probe.text for probe in server.probes)))
    # We list only some of Confluent's own variables.
    prefixes = ("ZOO_",) if dialect is CONFLUENT else ("ZOO_", "ZOOKEEPER_", "ZK_")
    environment = {name: value.text for name, value in server.variables.items()}
    is_generated = server.is_ours and server.complete and not server.config.file
    if is_generated and (refusal := refused_confluent_variable(environment)):
        name, lines = refusal
        where = server.variable(name).where
        yield fix("c-confluent", where, name=server.name, variable=name, lines=lines)
        prefixes = ("ZOO_",)  # its repair replaces the others
    for name, value in server.variables.items():
        for key in _BARE_PROPERTY.findall(value.text):
            given = value.text.partition(f"-D{key}=")[2].partition(" ")[0]
            advice = repairs.spelling(key, given, f"-Dzookeeper.{key}=…")
            yield fix("c-property", value.where, name=name, key=key, advice=advice)
        if dialect.reads(name) or name in scripts or not name.startswith(prefixes):
            continue
        close = difflib.get_close_matches(name, dialect.variables, 1, 0.85)
        suggestion = names.get(key_by_variable.get(name, "")) or next(iter(close), "")
        key = key_by_variable.get(suggestion, "")
        default = {"clientPort": "2181", "myid": "1"}.get(key)
        is_harmless = value.text == (server.config.value(key) or default)
        params = {"name": name, "image": dialect.name, "near": suggestion}
        if suggestion and suggestion not in server.variables:
            report = consider if is_harmless or not server.complete else fix
            advice = repairs.spelling(key, value.text, suggestion)
            yield report("c-variable-near", value.where, advice=advice, **params)
        elif server.complete:
            yield consider("c-variable", value.where, **params)


def _check_image(server: Server) -> Iterator[Finding]:
    """Report settings that the image's start script rejects."""
    dialect = server.notation.dialect
    members = server.variable(dialect.servers if dialect else "")
    if dialect is OFFICIAL and "," in members.text:
        yield fix("c-commas", members.where, variable=OFFICIAL.servers)
    bad_form = ("server." in members.text) != (dialect is OFFICIAL)
    if dialect and members.text and server.config.members and server.image and bad_form:
        yield fix("c-list-form", members.where, image=dialect.name)
    if re.search(r"(?:^|/)zookeeper:3\.[0-4]\b", server.image):
        for sid, (line, location) in server.config.members.items():
            if line.client_port:
                yield fix("c-too-old", location, sid=sid, image=server.image)
                break
    if server.dialect is not BITNAMI or not server.complete:
        return
    auth_vars = ("ZOO_ENABLE_AUTH", "ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD")
    answers = [server.variable(name).text.lower() for name in auth_vars]
    if "bitnami" in server.image and not any(a in TRUTHY or "$" in a for a in answers):
        yield fix("c-anonymous", server.where, name=server.name)
    users = server.variable("ZOO_SERVER_USERS")
    if users.text and not any(
        n.startswith("ZOO_CLIENT_USER") for n in server.variables
    ):
        user = re.split("[;, ]", users.text)[0]
        yield fix("c-client-user", users.where, name=server.name, user=user)


def _check_mounted_config(server: Server) -> Iterator[Finding]:
    """Report a mounted zoo.cfg that conflicts with what the image expects."""
    dialect = server.dialect
    config = server.config
    if dialect is None or dialect is CONFLUENT or server.script or not server.complete:
        return
    if not config.file:
        for volume in server.volumes or ():
            if volume.target.endswith("/zoo.cfg") or "zoo.cfg" in volume.files:
                params = {"target": volume.target, "folder": dialect.conf_dir}
                yield consider("c-config-astray", volume.where, **params)
        return
    overridden = {dialect.servers, dialects.EXTRA, *dialect.keys} - {"ZOO_DATA_DIR"}
    if unused := sorted(overridden & server.variables.keys()):
        yield consider("c-idle", server.variable(unused[0]).where, names=tuple(unused))
    expected = server.variable("ZOO_DATA_DIR").text or dialect.data_dir
    folder = config.value("dataDir").rstrip("/")
    id_from_variable = server.id_source is IdSource.LITERAL and (
        server.id_text == server.variable(dialect.my_id)
    )
    if config.members and id_from_variable and folder not in ("", expected.rstrip("/")):
        data = server.volume(folder)
        report = consider if data and data.read else fix  # it may bring its own
        location = config.at("dataDir")
        yield report("c-my-id-astray", location, folder=folder, expected=expected)


def _check_storage(server: Server) -> Iterator[Finding]:
    """Report data that is lost with the container."""
    if server.volumes is None:
        return
    name = server.name
    data = server.config.value("dataDir")
    if not data and not server.volumes:
        data = "dataDir"  # wherever that is
    elif not data.startswith("/"):  # then go by the volumes: is none of them lasting?
        disks = [v for v in server.volumes if _DATA_PATH.search(v.target)]
        if not disks or any(disk.lifetime is not Lifetime.RESTART for disk in disks):
            return
        data = disks[0].target
    log = server.config.value("dataLogDir") or data
    snapshots = server.volume(posixpath.join(data, "version-2"))
    txn_log_volume = server.volume(posixpath.join(log, "version-2"))
    if snapshots is None or snapshots.lifetime is Lifetime.CONTAINER:
        if server.complete or not server.volumes:
            folders = tuple(dict.fromkeys((data, log)))
            yield consider("c-no-volume", server.where, name=name, folders=folders)
    elif snapshots.lifetime is Lifetime.RESTART:
        # A single server on such a volume is usually a deliberate throwaway.
        report = fix if max(server.copies, len(server.config.members)) > 1 else consider
        yield report("c-ephemeral", snapshots.where, name=name, volume=snapshots.source)
    elif txn_log_volume is None or txn_log_volume.lifetime is not Lifetime.PERSISTENT:
        yield fix("c-log-not-kept", server.where, name=name, log=log, data=data)


def _check_bind_address(server: Server) -> Iterator[Finding]:
    """Report a server whose own address is not one of its container's."""
    if server.own is None or server.ports is None:
        return
    line, place = server.own
    host = line.host
    if host in ANY_ADDRESS or is_loopback(host) or server.is_named(host):
        return
    params = {"name": server.name, "sid": line.sid, "host": host}
    inner = {port.outer: port.inner for port in server.ports}
    ports = {"quorum": str(line.quorum_port), "election": str(line.election_port)}
    wrong = [port for port in ports.values() if inner.get(port, port) != port]
    # For an unset variable, the published ports suggest that it names the host.
    if not (wrong if "$" in host else {".", ":"} & {*host}):
        return
    if server.config.value("quorumListenOnAllIPs").lower() not in TRUTHY:
        if server.complete:
            yield fix("c-own-outside", place, **params, **ports)
    elif wrong:
        yield fix("c-own-port", place, **params, port=wrong[0], inner=inner[wrong[0]])


def _check_client_ports(server: Server) -> Iterator[Finding]:
    """Report containers that connect to this one by its host-published port."""
    own_port = server.own.line.client_port if server.own else 0
    correct = server.config.number("clientPort", own_port)
    others = ("secureClientPort", "admin.serverPort", "metricsProvider.httpPort")
    own_ports = {correct, 8080, 7000, *(server.config.number(key, 0) for key in others)}
    for name, variable, value in server.callers if correct and server.complete else ():
        for host, port in _HOST_PORT.findall(value.text):
            if host in server.names and int(port) not in own_ports:
                params = {"name": name, "variable": variable, "right": correct}
                yield fix("c-wrong-port", value.where, **params, host=host, port=port)


def _check_pods(server: Server) -> Iterator[Finding]:
    """Report pods that deadlock at startup, or use names that never resolve."""
    pods = server.pods
    if pods is None:
        return
    name = server.name
    if server.copies > 1 and _QUORUM_PROBE_PATTERN.search(pods.readiness):
        # nc succeeds whatever the answer is, unless the probe looks at it.
        is_strict = "nc " not in pods.readiness or _REPLY_CHECK.search(pods.readiness)
        if is_strict and pods.starts_in_order:
            yield fix("c-ready-ring", server.where, name=name, probe=pods.readiness)
        if is_strict and pods.ready_only_service:
            yield fix("c-not-ready-hidden", pods.ready_only_service, name=name)
    service = pods.service.text
    hosts = " ".join(server.config.hosts)
    pattern = rf"(?<!\S){re.escape(name)}-\d+\.([a-z0-9-]+)"
    wrong_names = {*re.findall(pattern, hosts)} - {service}
    if service and (wrong_names or (pods.headless and service not in pods.headless)):
        called = min(wrong_names, default=service)
        usable_names = [c for c in (called, service) if c in pods.headless]
        correct = [*usable_names, *pods.headless, called][0]
        params = {"name": name, "service": service, "called": called, "right": correct}
        yield fix("c-pod-names", pods.service.where, **params)
    elif service and not pods.headless and f".{service}" in hosts:
        missing = consider("c-no-headless", pods.service.where, service=service)
        yield missing if pods.selected else unread(f"Service {service}")


def _check_memory(server: Server) -> Iterator[Finding]:
    """Report a heap that may grow past the container's limit."""
    texts = [server.script, *(value.text for value in server.variables.values())]
    heaps = re.findall(r"-Xmx(\w+)", " ".join(texts))
    if heaps and _parse_size(heaps[-1]) > _parse_size(server.memory.text) > 0:
        params = {"name": server.name, "heap": heaps[-1], "limit": server.memory.text}
        yield fix("c-heap", server.memory.where, **params)


def _parse_size(size: str) -> float:
    """Parse 2g, 256M or 1.5Gi; 0 if it is not a size."""
    parts = re.fullmatch(r"(\d{1,15}(?:\.\d+)?)([kmg]?)i?b?", size.lower())
    return float(parts[1]) * 1024 ** " kmg".index(parts[2] or " ") if parts else 0


def _check_probes(server: Server) -> Iterator[Finding]:
    """Report probes that need a four-letter word that the server refuses."""
    allowed = server.config.value(WHITELIST_KEY).replace(" ", "") or "srvr"
    if "*" in allowed or not server.is_3_5_or_later or not server.complete:
        return
    for probe in server.probes:
        word = _FOUR_LETTER_PROBE.search(probe.text)
        if word and _REPLY_CHECK.search(probe.text) and word[1] not in allowed:
            params = {"name": server.name, "word": word[1], "allowed": allowed}
            yield fix("c-probe-word", probe.where, **params)


CHECKS = (
    _check_variables,
    _check_image,
    _check_mounted_config,
    _check_storage,
    _check_bind_address,
    _check_client_ports,
    _check_pods,
    _check_memory,
    _check_probes,
)
