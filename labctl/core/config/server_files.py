"""The files that a server reads when it starts, wherever its runtime keeps them."""

import os
import posixpath
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from node.config.properties import PropertiesError, parse_properties


class ServerFile(NamedTuple):
    """A file that a server opens."""

    path: str  # CONTAINER:PATH if it is in a container
    text: str  # empty if there is no such file


class ServerFiles(NamedTuple):
    """One server's zoo.cfg, its dynamic file if it has one, and its myid."""

    configs: tuple[ServerFile, ...]
    myid: ServerFile
    source: Path | None = None  # the file on this machine that zoo.cfg is made from

    @property
    def text(self) -> str:
        """The lines of all the configuration files."""
        return "\n".join(file.text for file in self.configs)

    @property
    def settings(self) -> dict[str, str]:
        """The settings in all the configuration files."""
        return settings_in(self.text)

    @property
    def editable_path(self) -> str:
        """The zoo.cfg in which a user makes or repairs an edit."""
        return str(self.source or self.configs[0].path)


def read_server_files(
    config_path: str, read: Callable[[str], str], container: str = ""
) -> ServerFiles:
    """Read a zoo.cfg and the files that it names; `read` gives "" for a missing one."""

    def file(path: str) -> ServerFile:
        return ServerFile(f"{container}:{path}" if container else path, read(path))

    configs = [file(config_path)]
    settings = settings_in(configs[0].text)
    if members_path := settings.get("dynamicConfigFile"):
        configs.append(file(members_path))
    paths = posixpath if container else os.path
    myid = file(paths.join(settings.get("dataDir", ""), "myid"))
    return ServerFiles(tuple(configs), myid)


def settings_in(text: str) -> dict[str, str]:
    """Return the settings in a file's text; none if the server would refuse it."""
    with suppress(PropertiesError):
        return {setting.key: setting.value for setting in parse_properties(text)}
    return {}
