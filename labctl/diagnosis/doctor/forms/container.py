"""Work out the zoo.cfg and the server id that a container gets when it starts.

Compose, Kubernetes and systemd each describe image, variables, command and volumes.
This module handles all three alike.
"""

import re
from collections.abc import Iterator
from dataclasses import replace

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor.forms.zoo_cfg import FILE_NAMES, parse
from labctl.diagnosis.doctor.located import ABSENT, Located
from labctl.diagnosis.doctor.model import (
    PLACEHOLDER,
    Config,
    IdSource,
    Member,
    Server,
    Setting,
)
from labctl.diagnosis.notation import Notation
from node.config.config_keys import find_key
from node.image.dialects import (
    BITNAMI,
    CONFLUENT,
    DIALECTS,
    EXTRA,
    OFFICIAL,
    Dialect,
    dialect_of,
)

ORDINAL, SLOT = "$(pod-index)", "{{.Task.Slot}}"  # a copy's number, from 0 and from 1
_TOOL_NAME = re.compile(r"exporter|operator|navigator|backup|\b(?:ui|web|cli|client)\b")
_IMAGES = (
    (BITNAMI, r"bitnami\w*[/-]zookeeper"),
    (CONFLUENT, r"cp-zookeeper"),
    (OFFICIAL, r"(?:^|^docker\.io/|library/|31z4/|arm64v8/)zookeeper(?:[:@]|$)"),
)
_OUR_IMAGE = re.compile(r"quorumlab(?:[^/]*|/node(?:[:@].*)?)$")
_START_COMMAND = re.compile(r"zkServer\.sh|zookeeper-server-start|QuorumPeerMain")
_STOCK_SCRIPT = re.compile(  # the scripts that the images bring along
    rf"{_START_COMMAND.pattern}|/docker-entrypoint\.sh|/entrypoint\.sh /run\.sh"
    r"|/opt/bitnami/scripts/\S+|/etc/confluent/docker/run"
)
_CONFIG_EDIT = re.compile(
    r"(?:>|\b(?:sed|tee)\b.{0,200})\s*\S{0,200}\.(?:cfg|properties)|\bZOO(?!\w*_ID)\w+="
)
_SERVER_LIST_ENTRY = re.compile(r"\bserver\.[\d$%]|_SERVERS=")
_ID_ASSIGNMENT = re.compile(r"myid|MY_ID|SERVER_ID")
_ID_FROM_ZERO = re.compile(r'_ID="?\$\{HOSTNAME##\*-\}|echo "?\$\{HOSTNAME##\*-\}"? *>')
_PROPERTY_PATTERN = re.compile(
    r"-Dzookeeper\.((?:4lw|ssl|admin)\.[\w.]+|serverCnxnFactory|forceSync)=([^\s\"']+)"
)


def is_zookeeper(server: Server) -> bool:
    """Return whether a container runs a ZooKeeper server, not a client or tool."""
    name = re.split("[:@]", server.image.rpartition("/")[2])[0]
    if _START_COMMAND.search(server.script):
        return True
    if _TOOL_NAME.search(name) or re.search("zkCli|zookeeper-shell", server.script):
        return False
    if re.search("zookeeper|k8szk", name) or _is_our_image(server):
        return True
    return any(
        image.my_id in server.variables
        or re.search(r":\d+:\d+", server.variable(image.servers).text)
        or (not name and {image.client_port, *image.keys} & server.variables.keys())
        for image in DIALECTS
    )


def _is_stock_image(server: Server) -> bool:
    return any(re.search(pattern, server.image) for _, pattern in _IMAGES)


def _is_our_image(server: Server) -> bool:
    has_opted_in = "QUORUMLAB_LAB" in server.variables and not _is_stock_image(server)
    return has_opted_in or bool(_OUR_IMAGE.search(server.image))


def configure(server: Server, init_script: str = "") -> Server:
    """Derive a server's config and id; `init_script` is the init containers' code."""
    is_stock = _is_stock_image(server)
    server.is_ours = _is_our_image(server)
    server.dialect = _detect_dialect(server)
    release = re.search(r":v?(\d{1,3})\.(\d{1,3})[^/]*$", server.image)
    if release and not server.is_ours:
        min_version = (5, 4) if server.dialect is CONFLUENT else (3, 5)
        server.is_3_5_or_later = (int(release[1]), int(release[2])) >= min_version
    # Elsewhere a custom image is taken for a rebuild; for pods it often derives ids.
    if server.dialect is None or (server.pods and not is_stock):
        server.mark_unread(Text("doctor.unread.image", {"image": server.image}))
    _add_called_scripts(server, init_script)
    skips_entrypoint = server.own_entrypoint and not _STOCK_SCRIPT.search(server.script)
    # A script that is handed the official member list is taken to pass it on.
    member_list = server.variable("ZOO_SERVERS")
    if skips_entrypoint and server.dialect is OFFICIAL and not member_list:
        server.dialect = None  # only its entrypoint reads the variables
    is_known_image = (is_stock or server.is_ours) and not skips_entrypoint
    server.is_guessed = server.dialect is not None and not is_known_image
    id_is_unknown = not server.complete
    if _CONFIG_EDIT.search(server.script) or _SERVER_LIST_ENTRY.search(server.script):
        server.mark_unread(Text("doctor.unread.command", {"name": server.name}))
    config = _mounted_config(server)
    if config is None:
        server.notation = Notation(server.dialect)
        config = Config(server.where, [*_generated_config(server)])
    properties = [
        Setting(key, value, variable.where)
        for variable in server.variables.values()
        for key, value in _PROPERTY_PATTERN.findall(variable.text)
        if find_key(key) and not (config.file and config.value(key))
    ]
    set_config(server, replace(config, settings=[*config.settings, *properties]))
    if server.pods and not server.complete and not server.config.members:
        settings = [*server.config.settings, *_members_from_count(server)]
        server.config = replace(server.config, settings=settings)
    _set_server_id(server, id_is_unknown=id_is_unknown)
    return server


def set_config(server: Server, config: Config) -> None:
    """Set a server's configuration, leaving out unfilled placeholders."""
    settings: list[Setting] = []
    knows_members = not _SERVER_LIST_ENTRY.search(server.script)
    for setting in config.settings:
        placeholders = PLACEHOLDER.findall(f"{setting.key} {setting.value}")
        if placeholders and "password" not in setting.key:
            server.unread += placeholders
            if Member.of(setting) is None:
                server.complete = False
                knows_members = knows_members and not setting.key.startswith("server.")
                continue
        settings.append(setting)
    settings = [i for i in settings if knows_members or not i.key.startswith("server.")]
    server.config = replace(config, settings=settings)
    if (name := config.value("dynamicConfigFile")) and not config.dynamic:
        server.mark_unread(name)


def pod_members(name: str, count: int, where: str, first: int = 1) -> list[Setting]:
    """Return the member list that Helm charts derive from a replica count."""
    return [
        Setting(f"server.{first + pod}", f"{name}-{pod}:2888:3888", where)
        for pod in range(count if count > 1 else 0)
    ]


def _members_from_count(server: Server) -> list[Setting]:
    """Derive the members from a server count that is passed to a start script."""
    if option := re.search(r"--servers=(\d{1,3})\b", server.script):
        return pod_members(server.name, int(option[1]), server.where)
    count = server.variable("ZK_REPLICAS") or server.variable("SERVERS")
    return pod_members(server.name, count.number(0), count.where)


def _detect_dialect(server: Server) -> Dialect | None:
    """Return the image's environment variable convention, such as Bitnami's."""
    if server.is_ours:
        return dialect_of(dict.fromkeys(server.variables, ""))
    for dialect, pattern in _IMAGES:
        if re.search(pattern, server.image):
            return dialect
    if "wurstmeister/" in server.image:  # not a rebuild of any of them
        return None
    names = server.variables.keys()
    if names & {BITNAMI.my_id, "ALLOW_ANONYMOUS_LOGIN"} and OFFICIAL.my_id not in names:
        return BITNAMI
    for dialect in (OFFICIAL, CONFLUENT):
        if names & {dialect.my_id, dialect.servers}:
            return dialect
    best_match = max(DIALECTS, key=lambda image: len(names & image.variables))
    return None if server.image else best_match


def _read(server: Server, path: str) -> Located:
    """Return a file as the container sees it, if a local volume provides it."""
    volume = server.volume(path)
    return volume.read(volume.relative_path(path)) if volume and volume.read else ABSENT


def _add_called_scripts(server: Server, init_script: str) -> None:
    """Add the mounted scripts that the command calls, and note unavailable ones."""
    command = server.script
    server.script = f"{init_script}\n{command}".strip()
    for path in dict.fromkeys(re.findall(r"[\w./-]+", server.script)):
        if script := _read(server, path) if path.endswith(".sh") else ABSENT:
            server.script += "\n" + script.text
        elif path.endswith(".sh") and path in _STOCK_SCRIPT.sub(" ", server.script):
            server.mark_unread(path)
    if command and server.complete and not _STOCK_SCRIPT.search(server.script):
        server.mark_unread(Text("doctor.unread.command", {"name": server.name}))


def _mounted_config(server: Server) -> Config | None:
    """Return the zoo.cfg that a volume provides; it overrides the variables."""
    paths = re.findall(r"(?<![\w./-])/[\w./-]+\.(?:cfg|properties)\b", server.script)
    paths = [file for file in paths if re.search(r"(?:zoo|zk)[^/]*$", file)]
    if server.dialect in (OFFICIAL, BITNAMI) and server.dialect:
        folder = server.variable("ZOO_CONF_DIR").text or server.dialect.conf_dir
        paths.append(f"{folder}/zoo.cfg")
    if server.dialect is None or server.script:  # it may be copied from anywhere
        for mount in server.volumes or ():
            mount_paths = (mount.target, *(f"{mount.target}/{n}" for n in mount.files))
            paths += [p for p in mount_paths if p.endswith(FILE_NAMES)]
    missing = ""
    for path in paths:
        volume = server.volume(path)
        if volume and (file := _read(server, path)):
            params = {"file": path.rpartition("/")[2], "source": volume.source}
            place = Text("doctor.place.inline", params) if file.line else None
            server.notation = Notation(place=place)
            return parse(file, lambda name: _read(server, name))
        if volume and volume.read and not volume.files:
            missing = volume.source
            if volume.target != path:  # a folder, which the image may yet fill
                server.mark_unread(f"{missing}: {volume.relative_path(path)}")
                missing = ""
    if not missing:
        return None
    server.mark_unread(missing)
    return Config(server.where)


def _generated_config(server: Server) -> Iterator[Setting]:
    """Yield the zoo.cfg that the image writes from its variables."""
    dialect = server.dialect
    if dialect is None:
        return
    environment = {name: value.text for name, value in server.variables.items()}
    for name, key, value in dialect.lines(environment):
        # A default counts only if nothing unread can override it.
        is_likely = key == "dataDir" and (server.volume(value) or not server.volumes)
        if name in environment or server.complete or is_likely:
            yield Setting(key, value, server.variable(name).where or server.where)
    members = server.variable(dialect.servers)
    port = server.variable(dialect.client_port)
    reads_port = server.is_ours and port.text  # as 3.4 did
    if dialect is OFFICIAL and server.is_3_5_or_later and not reads_port:
        if not members.text and server.complete:
            yield Setting("clientPort", "2181", server.where)
    elif port.text or (dialect is not CONFLUENT and server.complete):
        yield Setting("clientPort", port.text or "2181", port.where or server.where)
    extra = server.variable(EXTRA) if dialect is OFFICIAL else ABSENT
    for word in extra.text.split():
        key, _, value = word.partition("=")
        yield Setting(key, value, extra.where)
    words = r"[^,\s]+" if dialect is OFFICIAL else r"[^;,\s]+"
    for position, word in enumerate(re.findall(words, members.text), 1):
        entry = re.fullmatch(r"server\.(?P<sid>\d+)=(?P<line>.*)", word)
        entry = entry or re.fullmatch(r"(?P<line>.*)::(?P<sid>\d+)", word)
        sid, line = entry.group("sid", "line") if entry else (position, word)
        yield Setting(f"server.{sid}", line, members.where)


def _set_server_id(server: Server, *, id_is_unknown: bool) -> None:
    """Determine the server id from a script, a mounted myid, or a variable."""
    dialect = server.dialect or OFFICIAL
    path = f"{server.config.value('dataDir') or dialect.data_dir}/myid"
    id_text = _read(server, path) or server.variable(dialect.my_id)
    counter = id_text.text.replace(" ", "")
    scripted = _ID_ASSIGNMENT.search(server.script)
    is_literal = server.pods and "HOSTNAME" in counter  # no shell expands a pod's env
    volume = server.volume(path)
    if server.pods and (scripted or (id_is_unknown and (server.script or not id_text))):
        members = server.config.members
        own = [sid for sid, m in members.items() if server.is_named(m.line.host)]
        first = min(own or members, default=1)  # assume that the script counts right
        if _ID_FROM_ZERO.search(server.script) and "+" not in server.script:
            first = 0
        server.id_source = IdSource.ORDINAL
        server.id_text = Located(str(first), server.where)
    elif scripted:
        server.unread.append(Text("doctor.unread.command", {"name": server.name}))
    elif counter == SLOT or re.fullmatch(rf"{re.escape(ORDINAL)}(\+\d+)?", counter):
        offset = counter.partition("+")[2]
        server.id_source = IdSource.ORDINAL
        server.id_text = id_text.with_value("1" if counter == SLOT else offset or "0")
    elif not is_literal and (placeholders := PLACEHOLDER.findall(id_text.text)):
        server.unread += placeholders
    elif id_text.text:
        server.id_source = IdSource.LITERAL
        server.id_text = id_text
    elif volume and volume.target == path:
        server.unread.append(volume.source)
    elif id_file := server.variable(f"{dialect.my_id}_FILE").text:
        server.unread.append(id_file)
    elif not id_is_unknown:
        server.id_source = IdSource.MISSING
