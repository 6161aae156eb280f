"""Parses zoo.cfg, its dynamic file and myid leniently, keeping any mistakes."""

import re
from collections.abc import Callable
from dataclasses import replace
from itertools import islice
from os.path import isdir
from pathlib import Path

from labctl.core.config.own_files import working_folder
from labctl.diagnosis.archives.in_memory import AnyPath
from labctl.diagnosis.doctor.located import ABSENT, Located, first_file
from labctl.diagnosis.doctor.model import Config, IdSource, Server, Setting
from node.config.config_keys import find_key, nearest_key
from node.config.properties import PropertiesError, parse_properties

FILE_NAMES = ("zoo.cfg", "zookeeper.properties")
_KEY_PATTERN = re.compile(r"^\W{0,40}?(\w[\w.-]*)(?:\s*[=:：]|\s+\S+\s*$)")
_KEYS_MAX = 200  # that are looked up
_KNOWN_KEYS_MIN = 4  # known keys, however long the file is
_EXCERPT_PATTERN = re.compile(r"^\s*(?:```|\.\.\.|…|[>$] |cat |\[?\w+@)", re.MULTILINE)


def is_key(key: str) -> bool:
    """Return whether a word is a ZooKeeper config key, or a misspelling of one."""
    return bool(re.match(r"server\.\d", key) or find_key(key) or nearest_key(key))


def is_zoo_cfg(text: str) -> bool:
    """Return whether a text is a zoo.cfg: it has no shebang, and enough known keys."""
    lines = [line for line in map(str.strip, text.splitlines()) if line[:1] not in "#!"]
    keys = [key[1] for key in map(_KEY_PATTERN.match, lines) if key]
    known_keys = [*islice(filter(is_key, keys[:_KEYS_MAX]), _KNOWN_KEYS_MIN)]
    if text.startswith("#!") or not known_keys:
        return False
    return len(known_keys) >= min(len(lines) / 3, _KNOWN_KEYS_MIN)


def is_excerpt(config: Config) -> bool:
    """Return whether a file is clearly only an excerpt of a zoo.cfg."""
    has_basic_keys = config.value("dataDir") or config.value("tickTime")
    return not has_basic_keys or bool(_EXCERPT_PATTERN.search(config.file.text))


def parse(file: Located, read: Callable[[str], Located] | None = None) -> Config:
    """Parse a zoo.cfg; `read` fetches the dynamic file that it names."""
    try:
        properties = parse_properties(file.text.removeprefix("\ufeff"))
    except PropertiesError as error:
        reason = Located(str(error), file.path, file.line + error.line)
        return Config(file.where, file=file, broken=reason)
    settings = [Setting(p.key, p.value, file.at(p.line)) for p in properties]
    config = Config(file.where, settings, file)
    name = config.value("dynamicConfigFile")
    dynamic = read(name) if name and read else ABSENT
    if not dynamic:
        return config
    members = [i for i in parse(dynamic).settings if i.key.startswith("server.")]
    return replace(config, settings=settings + members, dynamic=dynamic)


def host_server(
    path: AnyPath,
    file: Located,
    is_on_this_host: Callable[[Config], bool],
    *,
    is_alone: bool = True,
) -> Server:
    """Return the server described by a zoo.cfg that no container mounts.

    A myid or dynamic file next to the zoo.cfg is preferred: the files may come from
    another machine, so the configured paths may hold another server's files here.
    A myid next to several servers' files (not `is_alone`) belongs to none of them.
    """

    def locate_file(name: Path) -> AnyPath | None:
        return name if isinstance(path, Path) else path.locate(name)

    def dynamic(name: str) -> Located:
        sibling_path = path.parent / name.replace("\\", "/").rpartition("/")[2]
        return first_file(sibling_path, locate_file(Path(name)), path.parent / name)

    config = parse(file, dynamic)
    server = Server(file.path, file.path, config)
    local = isinstance(path, Path) and is_on_this_host(config)
    data = Path(config.value("dataDir"))
    is_data_visible = data.is_absolute() and (local or not isinstance(path, Path))
    myid_in_data_dir = locate_file(data / "myid") if is_data_visible else None
    if isinstance(path, Path) and local and not data.is_absolute():
        folder = working_folder(path, str(data)) if config.value("dataDir") else None
        myid_in_data_dir = folder / data / "myid" if folder else None
    myid_beside = path.parent / "myid" if is_alone else None
    server.id_text = first_file(myid_beside, myid_in_data_dir)
    if server.id_text:
        server.id_source = IdSource.LITERAL
    elif is_data_visible and local and isdir(data):  # noqa: PTH112  (never raises)
        server.id_source = IdSource.MISSING
    elif config.members:
        server.unread.append("myid")
    if (name := config.value("dynamicConfigFile")) and not config.dynamic:
        server.unread.append(name)
        server.has_dynamic_file = Path(name).parent == Path(file.path).absolute().parent
    return server
