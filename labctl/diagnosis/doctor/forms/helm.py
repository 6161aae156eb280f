"""Parses Helm values and operator resources: Bitnami, Confluent, Pravega, Strimzi.

All of them derive ids and the member list from the replica count.  Their templates
and defaults are not here, so only what the values set is checked.
"""

from collections.abc import Iterator
from dataclasses import replace

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor.forms import container
from labctl.diagnosis.doctor.forms.environment import variables_of
from labctl.diagnosis.doctor.forms.zoo_cfg import parse
from labctl.diagnosis.doctor.located import ABSENT, Located
from labctl.diagnosis.doctor.model import (
    Config,
    IdSource,
    Lifetime,
    Server,
    Setting,
    Volume,
)
from labctl.diagnosis.notation import Notation

_KEYS = {  # in the values → in zoo.cfg; repairs use the last name of each
    "autoPurgePurgeInterval": "autopurge.purgeInterval",
    "autoPurgeSnapRetainCount": "autopurge.snapRetainCount",
    "fourlwCommandsWhitelist": "4lw.commands.whitelist",
    "listenOnAllIPs": "quorumListenOnAllIPs",
} | {
    key: key
    for key in """
    tickTime initLimit syncLimit maxClientCnxns snapCount preAllocSize dataLogDir
    minSessionTimeout maxSessionTimeout
    autopurge.purgeInterval autopurge.snapRetainCount
    """.split()
}
_REPLICA_KEYS = ("replicaCount", "replicas", "servers")
_ENV_KEYS = ("env", "extraEnv", "extraEnvVars", "environment")
_EPHEMERAL_SETTINGS = (
    ("persistence.enabled", "false"),
    ("storageType", "ephemeral"),
    ("storage.type", "ephemeral"),
)


def is_chart_values(document: Located) -> bool:
    """Return whether a document is a chart's values rather than a compose file."""
    sections = (document, *document.entries.values())
    return any(
        _first(part, *_REPLICA_KEYS, *_KEYS, "image.tag", "env") for part in sections
    )


def servers(values: Located, name: str = "", origin: str = "chart") -> Iterator[Server]:
    """Yield the ensembles that these values describe, at any depth."""
    if values.get("enabled").text == "false":
        return
    if values.get("kind").text in ("Kafka", "ZookeeperCluster"):
        origin = "operator"
    image = _first(values, "image.repository", "image").text
    server = Server("zookeeper", values.where, image=image, network=values.where)
    for key in _ENV_KEYS:
        server.variables |= variables_of(values.get(key))
    has_size = _first(values, *_REPLICA_KEYS).text.isdecimal() or values.get(
        "persistence"
    )
    named = "zookeeper" in name.lower() and has_size
    if named or container.is_zookeeper(server) or _first(values, *_KEYS, "minServerId"):
        server.mark_unread(Text(f"doctor.unread.{origin}"))
        yield _apply_values(server, values)
        return
    for key, inner in values.entries.items():
        section = values.get("kind").text if key == "spec" else key
        yield from servers(inner, section, origin)


def _first(values: Located, *paths: str) -> Located:
    present = (values.get(path) or values.get(*path.split(".")) for path in paths)
    return next(filter(None, present), ABSENT)


def _apply_values(server: Server, values: Located) -> Server:
    server.script = values.get("command").text
    server.own_entrypoint = bool(server.script)
    replicas = _first(values, *_REPLICA_KEYS)
    server.copies = replicas.number(1)
    server.where = replicas.where or server.where
    first = values.get("minServerId").number(1)
    names = {key: name for name, key in _KEYS.items()}
    settings = []
    for prefix in ("", "config."):
        section = values.get("config") if prefix else values
        for name, key in _KEYS.items():
            if (value := _first(section, name)).text:
                settings.append(Setting(key, value.text, value.where))
                names[key] = prefix + name
    if server.variables:
        for setting in container.configure(server).config.settings:
            settings.append(setting)
            names.pop(setting.key, None)  # repair it where it is set: in the variable
    config = Config(server.where, settings)
    server.notation = Notation(server.dialect, names)
    if "=" in (file := _first(values, "configuration", "config")).text:
        config = parse(file)
        server.notation = Notation()
    if other := values.get("existingConfigmap").text:
        server.mark_unread(f"ConfigMap {other}")
    if not config.members:
        members = container.pod_members(server.name, server.copies, server.where, first)
        config = replace(config, settings=[*config.settings, *members])
    container.set_config(server, config)
    server.id_source = IdSource.ORDINAL if replicas else IdSource.UNKNOWN
    server.id_text = replicas.with_value(str(first)) if replicas else ABSENT
    server.is_full_ensemble = bool(replicas)
    if (claim := values.get("persistence", "existingClaim")).text:
        server.volumes = [Volume(claim.text, "/", claim.where, shared=True)]
    for path, word in _EPHEMERAL_SETTINGS:
        if (storage_opt := _first(values, path)).text == word:
            source = f"emptyDir ({path}: {word})"
            server.volumes = [Volume(source, "/", storage_opt.where, Lifetime.RESTART)]
    return server
