"""Read a user's own `zoo.cfg`, and find the files and folders that it names."""

import re
import sys
from collections.abc import Mapping
from os.path import isfile
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from node.config.properties import (
    FILE_BYTES_MAX,
    PropertiesError,
    decode_settings,
    parse_properties,
)
from node.members.members import ServerSpec, parse_server

SIZE_MAX = FILE_BYTES_MAX
TOO_LARGE = Text("config.too-large", {"mb": SIZE_MAX >> 20})
# A line, and the lines that a backslash at its end continues it onto.
_LOGICAL_LINE = re.compile(r"[ \t\f]*[#!].*|(?:[^\\\n]|\\[\s\S]?)+|^$", re.MULTILINE)


class ConfigLine(NamedTuple):
    """A line as it was written, and the key that it sets ("" for a comment)."""

    text: str
    key: str


class ConfigFile(NamedTuple):
    """A zoo.cfg, with the members of its dynamic file inlined."""

    path: Path
    lines: tuple[ConfigLine, ...]
    settings: Mapping[str, str]

    def number(self, key: str, default: int) -> int:
        """Return a setting as a number, or the default."""
        text = self.settings.get(key, "")
        return int(text) if text.isdecimal() else default

    def members(self) -> dict[int, ServerSpec]:
        """Return the `server.N` lines by N; LabError if one cannot be read."""
        members = {}
        for key, value in self.settings.items():
            if match := re.fullmatch(r"server\.(\d+)", key):
                server = parse_server(value)
                if server is None:
                    why = Text("doctor.server-line", {"key": key, "value": value})
                    raise config_error(self.path, why)
                members[int(match[1])] = server._replace(sid=int(match[1]))
        return members


def read_config_file(path: Path) -> ConfigFile:
    """Read a zoo.cfg and its dynamic file; LabError if that is not possible."""
    file = read_properties(path)
    settings = dict(file.settings)
    name = settings.pop("dynamicConfigFile", "")
    if not name:
        return file
    dynamic = read_properties(_dynamic_file(path, name))
    return ConfigFile(path, file.lines + dynamic.lines, settings | {**dynamic.settings})


def read_properties(path: Path) -> ConfigFile:
    """Read one file in Java's properties format."""
    lines = []
    settings: dict[str, str] = {}
    try:
        with path.open("rb") as file:
            data = file.read(SIZE_MAX + 1)
        if len(data) > SIZE_MAX:
            raise config_error(path, TOO_LARGE)
        text = decode_settings(data.removeprefix(b"\xef\xbb\xbf"))
        text = re.sub("\r\n?", "\n", text).rstrip("\n")
        for line in _LOGICAL_LINE.findall(text):
            setting = {item.key: item.value for item in parse_properties(line)}
            lines.append(ConfigLine(line, next(iter(setting), "")))
            settings |= setting
    except (OSError, UnicodeDecodeError, PropertiesError) as error:
        raise config_error(path, Text("as-is", {"text": str(error)})) from error
    return ConfigFile(path, tuple(lines), settings)


def _dynamic_file(path: Path, name: str) -> Path:
    """Find the dynamic file; a copy beside the zoo.cfg is preferred, as in `doctor`."""
    beside = path.parent / name.replace("\\", "/").rpartition("/")[2]
    for candidate in (beside, Path(name), path.parent / name):
        if isfile(candidate):  # noqa: PTH113  (never raises)
            return candidate
    raise config_error(path, Text("doctor.dynamic-missing", {"path": name}))


def working_folder(config: Path, data_dir: str) -> Path | None:
    """Return a folder from which `data_dir` leads to a myid; None if there is none.

    A relative dataDir depends on where the server was started: usually in the folder
    of its zoo.cfg, in the one above `conf/`, or here.
    """
    return folder_with(config, Path(data_dir, "myid"))


def folder_with(config: Path, file: Path) -> Path | None:
    """Return the likely working folder in which a file that a zoo.cfg names exists."""
    folder = config.absolute().parent
    for candidate in (folder, folder.parent, Path.cwd()):
        if isfile(candidate / file):  # noqa: PTH113  (never raises)
            return candidate
    return None


def standalone_error(path: Path) -> LabError:
    """Return the error for a file without members, with the command that runs it."""
    command = (sys.executable or "python", "-m", "node", str(path))
    return LabError.of("config.no-servers", USAGE, path=path, command=command)


def config_error(path: Path, why: Text) -> LabError:
    """Return the error for a file that a lab cannot be built from."""
    return LabError.of("config.bad", USAGE, path=path, why=why)
