"""The files of a configuration that changes at run time, as ZooKeeper writes them.

    zoo.cfg                 settings, and dynamicConfigFile=/…/zoo.cfg.dynamic.VERSION
    zoo.cfg.bak             the file as a person wrote it
    zoo.cfg.dynamic.NUMBER  the members in force; old ones are kept
    zoo.cfg.dynamic.next    members that a reconfig proposed

Each is replaced as a whole and synced before anybody is told.  After ZooKeeper's
QuorumPeerConfig (editStaticConfig, writeDynamicConfig).
"""

from contextlib import suppress
from pathlib import Path

from node.config.config import Config
from node.config.dynamic_files import (
    DYNAMIC_FILE_KEY,
    DYNAMIC_SUFFIX,
    NEXT_SUFFIX,
    point_to_dynamic_file,
)
from node.config.properties import decode_settings
from node.members.quorum import Ensemble
from node.shell.files import Files
from node.storage.disk import Disk


class ConfigFiles:
    """Writes one server's zoo.cfg and the dynamic configuration files beside it."""

    def __init__(self, config: Config, disk: Disk | None = None) -> None:
        """Resolve the config directory to an absolute path, which survives restarts."""
        path = Path(config.path)
        self.path = path.parent.resolve() / path.name
        self.disk = disk or Files(self.path.parent)
        self.me = config.my_id

    def save(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Persist both configurations; OSError if the files cannot be written.

        A reconfig's result stays in a separate file until zoo.cfg points to it: a
        server that starts in between needs a majority of both the old and the new
        members.
        """
        next_file = f"{self.path.name}{NEXT_SUFFIX}"
        if last_seen.version > committed.version and last_seen.reconfigured:
            self.disk.replace(next_file, last_seen.config.encode())
        try:
            self._save_committed(committed)
        except OSError:
            with suppress(OSError):
                self.disk.remove(f"{self.path.name}.tmp")
            if committed.reconfigured and last_seen.version <= committed.version:
                self.disk.replace(next_file, committed.config.encode())
            raise
        if last_seen.version <= committed.version and next_file in self.disk.names():
            self.disk.remove(next_file)

    def _save_committed(self, committed: Ensemble) -> None:
        """Write the dynamic config file first, then point zoo.cfg to it."""
        if not committed.version:
            return
        name = f"{self.path.name}{DYNAMIC_SUFFIX}.{committed.version:x}"
        members = self.path.with_name(name)
        data = self.disk.read(self.path.name)
        text = decode_settings(data)
        if f"{DYNAMIC_FILE_KEY}={members.as_posix()}" in text.splitlines():
            return
        backup = f"{self.path.name}.bak"
        if backup not in self.disk.names():
            self.disk.replace(backup, data)
        self.disk.replace(name, committed.config.rpartition("\n")[0].encode())
        new_text = point_to_dynamic_file(text, members, committed, self.me)
        self.disk.replace(self.path.name, new_text.encode())
