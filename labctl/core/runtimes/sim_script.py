"""The stored form of a simulated lab: its seed and the commands run on it.

labs/NAME/sim/script.json   seed, planted bug and commands: all else follows from these
labs/NAME/sim/still.json    the servers' cached status, for read-only commands
labs/NAME/sim/N.snapshot    the checkpoint after N commands
labs/NAME/sim/N.zip         the files after N commands that no longer replay
"""

import json
import os
import re
from collections.abc import Container, Mapping
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.errors import ENVIRONMENT, LabError, newer_format_error
from labctl.base.shipped import SHIPPED
from labctl.base.system.atomic import write_atomically
from labctl.base.system.clock import Clock
from node import VERSION
from node.usercode.parts import PARTS

SCRIPT_FILE = "sim/script.json"
CACHED_STATUS_FILE = "sim/still.json"
BUSY_MARKER = "sim/busy"  # the folder is ahead of the script
FORMAT_VERSION = 6
# The first argument of the entry that restarts the servers; no command has this name.
UPGRADE = "(upgrade)"
_RELEASES_WITHOUT_SETTINGS = ("0.1.", "0.2.", "0.3.", "0.4.")
_EVENTS_SETTING = re.compile(
    r"^quorumlab\.events=(.+)[/\\]n\d+[/\\]events\.jsonl", re.MULTILINE
)


class ScriptEntry(NamedTuple):
    """One command that changed the lab, with all the input that it read."""

    args: tuple[str, ...]
    stdin: str = ""  # what was typed into `sh`
    files: Mapping[str, str] = {}  # configurations that came from outside
    digest: str = ""  # of the events that it led to
    at_ms: float = 0.0  # when it was over

    @property
    def is_upgrade(self) -> bool:
        """Whether this is no command, but the servers' restart after an upgrade."""
        return self.args[:1] == (UPGRADE,)

    def ran_like(self, other: "ScriptEntry") -> bool:
        """Return whether two runs of a command had the same events and end time."""
        return (self.digest, self.at_ms) == (other.digest, other.at_ms)


class Script(NamedTuple):
    """Everything needed to reproduce a simulated lab."""

    seed: int
    bug: str = ""
    origin_ms: float = 0.0  # when its recording begins; 0: when all of them do
    version: str = ""  # of the labctl that made the digests
    commands: tuple[ScriptEntry, ...] = ()
    rules: str = ""  # of `up --rules`: see `labctl.core.config.code_store`
    # Its first run recorded no `LabOpened.custom_settings`. A replay must not add them,
    # or an exercise would reject the lab that it had accepted.
    omits_settings: bool = False

    @property
    def base(self) -> int:
        """The number of commands before the last restart; they are never replayed."""
        restarts = (n for n, entry in enumerate(self.commands) if entry.is_upgrade)
        return max(restarts, default=0)

    @property
    def awaits_restart(self) -> bool:
        """Whether an upgrade has stored the files, and has yet to start the servers."""
        return bool(self.base) and not self.commands[self.base].digest

    @property
    def my_ids(self) -> dict[str, str]:
        """The last stored text of each myid, by its path in the lab."""
        files = (file for entry in self.commands for file in entry.files.items())
        return {name: text for name, text in files if name.endswith("/myid")}

    def code_references(self, parts: Container[str] = PARTS) -> set[str]:
        """Return the references of each version of a student's files for the parts."""
        files = (file for entry in self.commands for file in entry.files.items())
        return {text for name, text in files if name.partition("/")[2] in parts}

    @property
    def changes_servers(self) -> bool:
        """Whether the servers run a planted bug or a student's code."""
        return bool(self.bug or self.rules or self.code_references())

    def begins_with(self, prefix: "Script") -> bool:
        """Return whether this script equals or extends `prefix`."""
        return self._replace(commands=self.commands[: len(prefix.commands)]) == prefix


class CachedStatus(NamedTuple):
    """A simulated lab's status after its last command, keyed by string server id."""

    now_ms: float = 0.0
    runs: Mapping[str, list[Any]] = {}  # a NodeRun
    answers: Mapping[str, Mapping[str, str]] = {}  # of the AdminServer, by path
    configs: Mapping[str, str] = {}  # each zoo.cfg and myid, by its path in the lab


class CachedClock(Clock):
    """The clock for read-only commands; it stands at the last change's end time."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def now_ms(self) -> float:
        """Return the virtual time at which the last command ended."""
        return read_cached_status(self.folder).now_ms


def simulated(folder: Path) -> bool:
    """Return whether the lab in this folder is a simulated one."""
    names = (SCRIPT_FILE, CACHED_STATUS_FILE, BUSY_MARKER)
    return any(os.path.exists(folder / name) for name in names)  # noqa: PTH110  (no name makes it raise)


def read_script(folder: Path) -> Script:
    """Return the lab's script; LabError if it cannot be read."""
    path = folder / SCRIPT_FILE
    try:
        document = json.loads(path.read_bytes())
        if (version := document.pop("v")) > FORMAT_VERSION:
            raise newer_format_error(path, version, FORMAT_VERSION)
        commands = []
        for entry in document.pop("verbs"):
            entry["files"] = relocated(entry.get("files", {}), folder)
            commands.append(ScriptEntry(tuple(entry.pop("words")), **entry))
        if document.get("version", "").startswith(_RELEASES_WITHOUT_SETTINGS):
            document["omits_settings"] = True
        return Script(**document, commands=tuple(commands))
    except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
        raise LabError.of(
            "lab.unreadable", ENVIRONMENT, hint="sim.anew", path=path, why=error
        ) from error


def needs_upgrade(folder: Path) -> bool:
    """Return whether this is a simulated lab that another release has left."""
    try:
        script = read_script(folder)
    except LabError:  # a command that needs the script reports that
        return False
    return script.version != VERSION or script.awaits_restart


def write_script(folder: Path, script: Script) -> None:
    """Write the lab's script."""
    document: dict[str, Any] = {"v": FORMAT_VERSION, **script._asdict()}
    document["verbs"] = [entry._asdict() for entry in document.pop("commands")]
    for entry in document["verbs"]:
        entry["words"] = entry.pop("args")
    write_atomically(folder / SCRIPT_FILE, json.dumps(document).encode())


def read_cached_status(folder: Path) -> CachedStatus:
    """Read the lab's cached status; if there is none, no node is running."""
    try:
        return CachedStatus(**json.loads((folder / CACHED_STATUS_FILE).read_bytes()))
    except (OSError, ValueError, TypeError):
        return CachedStatus()


def relocated(files: Mapping[str, str], folder: Path) -> dict[str, str]:
    """Return a lab's configuration files with the paths of its present folder."""
    moved = dict(files)
    for old in _named_folders(files) - {folder}:
        for spell in (str, Path.as_posix, lambda path: json.dumps(str(path))[1:-1]):
            pattern = re.compile(rf"(?<=[=\"]){re.escape(spell(old))}(?=[/\\])")
            for name, text in moved.items():
                moved[name] = spell(folder).join(pattern.split(text))
    return moved


def _named_folders(files: Mapping[str, str]) -> set[Path]:
    """Return the folders that these configuration files take for the lab's."""
    settings = (_EVENTS_SETTING.search(text) for text in files.values())
    return {Path(setting[1]) for setting in settings if setting}


def is_cached_status_stale(folder: Path) -> bool:
    """Return whether the source was edited or the lab moved since it last ran."""
    if _named_folders(read_cached_status(folder).configs) - {folder}:
        return True
    try:
        return (folder / CACHED_STATUS_FILE).stat().st_mtime_ns < last_edit_ns()
    except OSError:
        return False


def mark_stale_if_edited(folder: Path) -> None:
    """Backdate the cached status, if the source was edited during this command."""
    loaded_ns = loaded_source_ns()
    if loaded_ns < last_edit_ns():
        os.utime(folder / CACHED_STATUS_FILE, ns=(loaded_ns, loaded_ns))


def last_edit_ns() -> int:
    """Return when the source of the simulated servers was last edited."""
    sources = (*SHIPPED.glob("node/**/*.py"), *SHIPPED.glob("simulator/**/*.py"))
    return max(path.stat().st_mtime_ns for path in sources)


@cache  # an edit made at a breakpoint does not change the code that is running
def loaded_source_ns() -> int:
    """Return the time of the last edit that this process runs."""
    return last_edit_ns()
