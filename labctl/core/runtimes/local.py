"""File handling for nodes whose files are in the lab's folder."""

import re
import shutil
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import IO, TYPE_CHECKING

from labctl.base.errors import CONFLICT, LabError
from labctl.base.system.atomic import write_atomically
from labctl.core.files.layout import SERVER_DATA
from labctl.core.files.lock import lock_holder
from labctl.core.files.ownership import remove_lab_folder
from labctl.core.runtimes.base import LineTail, Runtime
from labctl.core.runtimes.files import FileTail, last_lines, log_files, saved_lines
from node.system.folder_lock import LOCK_FILE
from node.system.sharing import retry_while_in_use

if TYPE_CHECKING:
    from labctl.core.config.server_files import ServerFiles
    from node.config.config import Config

_TRACEBACK_LINES = 40


class LocalFiles(Runtime):
    """The file handling that the process and simulated runtimes share."""

    def configure(self, sid: int, members: str = "") -> None:
        """Write a node's zoo.cfg and myid, and validate them with the node's parser."""
        if not members:
            self._write_config(sid)
            return
        from labctl.core.config.config_files import zoo_cfg
        from node.config.dynamic_files import with_members

        text = zoo_cfg(self.topology, self.topology.node(sid), self.folder, members)
        if self.topology.files:
            text = with_members(self.server_files(sid).configs[0].text, members)
        write_atomically(self.node_folder(sid) / "zoo.cfg", text.encode())

    def _write_config(self, sid: int) -> "Config":
        from labctl.core.config import adopt, adopted_files, config_files

        folder = self.node_folder(sid)
        member = self.topology.node(sid)
        if self.topology.files:
            adopted_files.write_adopted_node(self.topology, member, folder)
        else:
            config = config_files.zoo_cfg(self.topology, member, self.folder)
            config_files.write_node(folder, member, config)
        return adopt.check(folder / "zoo.cfg")

    def server_files(self, sid: int) -> "ServerFiles":
        """Read the files, with the node's folder as the working directory."""
        from labctl.core.config.lab_configs import config_text  # `status` needs neither
        from labctl.core.config.server_files import read_server_files

        folder = self.node_folder(sid)
        config = str(folder / "zoo.cfg")
        return read_server_files(config, lambda path: config_text(folder / path))

    def wipe(self, sid: int, patterns: Sequence[str]) -> int:
        """Delete matching files from version-2 in the node's dataDir and dataLogDir."""
        folders = [folder / "version-2" for folder in self.data_folders(sid)]
        check_unlocked(folders)
        paths = {
            path
            for folder in folders
            for pattern in patterns
            for path in folder.glob(pattern)
            if re.fullmatch(SERVER_DATA, path.name)
        }
        for path in paths:
            retry_while_in_use(path.unlink)
        return len(paths)

    def events(self, sid: int) -> LineTail:
        """Follow events.jsonl from its end."""
        return FileTail(self.node_folder(sid) / "events.jsonl")

    def history(self, sid: int) -> Iterable[str]:
        """Read events.jsonl."""
        return saved_lines(self.node_folder(sid) / "events.jsonl")

    def log(self, sid: int, *, last: int) -> tuple[list[str], LineTail]:
        """Return the end of node.log, and follow it."""
        path = self.node_folder(sid) / "node.log"
        lines, offset = last_lines(path, last)
        return lines, FileTail(path, at=offset)

    def open_txn_logs(self, sid: int) -> Iterable[IO[bytes]]:
        """Open the log files below the folder that zoo.cfg names."""
        try:
            _, logs = self.data_folders(sid)
        except LabError:
            return []
        return log_files(logs / "version-2")

    def last_output(self, sid: int) -> str:
        """Return the last line on stderr, else the last of the log."""
        from labctl.base.system.server_source import summarize_traceback

        for name in ("stderr.log", "node.log"):
            lines, _ = last_lines(self.node_folder(sid) / name, _TRACEBACK_LINES)
            if lines and lines[-1].strip():
                summary, line = summarize_traceback(lines), lines[-1].strip()
                return summary if summary.endswith(line) else line
        return ""

    def recent_errors(self, sid: int) -> list[str]:
        """Return the end of stderr.log."""
        return last_lines(self.node_folder(sid) / "stderr.log", _TRACEBACK_LINES)[0]

    def save_logs(self, to: Path) -> None:
        """Copy logs, events and configurations."""
        for sid in self.topology.sids:
            target = to / f"n{sid}"
            target.mkdir(parents=True, exist_ok=True)
            for name in ("zoo.cfg", "node.log", "stderr.log", "events.jsonl"):
                if (self.node_folder(sid) / name).exists():
                    shutil.copy2(self.node_folder(sid) / name, target / name)

    def remove(self) -> list[str]:
        """Delete the lab's files, data and all; nodes must be down already."""
        if not self.folder.exists():
            return []
        check_unlocked(self.folder.glob("n*/data/version-2"))
        remove_lab_folder(self.folder)
        return [str(self.folder)]

    def data_folders(self, sid: int) -> tuple[Path, Path]:
        """Return dataDir and dataLogDir, as the node's own zoo.cfg names them."""
        from labctl.core.config import adopt  # `status` does not need it

        config = adopt.check(self.node_folder(sid) / "zoo.cfg")
        return Path(config.data_dir), Path(config.data_log_dir)


def check_unlocked(data_folders: Iterable[Path]) -> None:
    """Raise LabError if a server runs on one of these folders."""
    for folder in data_folders:
        if holder := lock_holder(folder / LOCK_FILE):
            raise LabError.of("data.held", CONFLICT, folder=folder, who=holder)
