"""Where the lab keeps its files: one folder per lab below LABCTL_HOME.

labs/NAME/lab.json          the topology: nodes, ports, runtime
labs/.NAME.lock             who is changing the lab right now
labs/NAME/owner             the name under which its containers are marked
labs/NAME/clock.jsonl       the offset of its engine's clock, if there is one
labs/NAME/n1/zoo.cfg        the node's configuration, as it was started
labs/NAME/n1/data/          its disk: myid, epochs, log, snapshots
labs/NAME/n1/node.log       its log, in ZooKeeper's wording
labs/NAME/n1/started.json   the files that it was started with
labs/NAME/n1/events.jsonl   its event stream
labs/NAME/n1/run.json       the running process: pid and boot nonce
labs/NAME/n1/seen.json      its last known state, see `labctl.core.lab.change_detector`
labs/NAME/sim/              a simulated lab's seed and commands, see `sim_script`
clusters                    contexts of kubeconfig where labs have pods
failed/NAME-TIME/           the logs of a bring-up that was rolled back
runs/ID.jsonl.gz            recordings that were kept, see `labctl.core.lab.runs`
site-cache.zip              what the next `labctl site` can reuse
classroom/ID/               exercises that were begun, see `labctl.classroom`

The user's own files may be anywhere among these; `ownership.py` tells them apart.
"""

import json
import os
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from labctl.base.errors import USAGE, LabError

DOWN_MARKER = "ending"  # a file in the lab's folder: `down` has begun
_LAB_NAME_PATTERN = re.compile(r"[a-z0-9][a-z0-9-]{0,39}")


def home() -> Path:
    """Return the state folder: LABCTL_HOME, or the platform's default.

    Links are resolved, because the path is stored in zoo.cfg files and in labels.
    """
    return Path(os.path.realpath(_configured_home()))


def _configured_home() -> Path:
    if folder := os.environ.get("LABCTL_HOME"):
        return Path(folder).expanduser()
    if sys.platform == "darwin":
        return Path.home() / "Library" / "Application Support" / "quorumlab"
    if sys.platform == "win32":
        appdata = os.environ.get("LOCALAPPDATA") or Path.home() / "AppData" / "Local"
        return Path(appdata) / "quorumlab"
    state = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local" / "state"
    return Path(state) / "quorumlab"


def make_home_private() -> None:
    """Create the state folder for its owner alone: it holds answers and tokens.

    A LABCTL_HOME that exists may be any folder of the user's, and keeps its mode.
    """
    folder = _configured_home()
    with suppress(OSError):  # many commands need no state; the others will say so
        folder.mkdir(0o700, parents=True, exist_ok=True)
        if not os.environ.get("LABCTL_HOME") and folder.stat().st_mode & 0o077:
            folder.chmod(0o700)


def default_runtime() -> str:
    """Return the runtime for a new lab if `up` names none; "" means automatic."""
    return os.environ.get("LABCTL_RUNTIME", "")


def has_started_exercise() -> bool:
    """Return whether an exercise has been started."""
    return (_configured_home() / "classroom/current").is_file()


def may_be_in_exercise(lab: str) -> bool:
    """Return False if no exercise is under way on a lab; this loads no classroom."""
    classroom = _configured_home() / "classroom"
    try:
        name = (classroom / "current").read_text(encoding="utf-8").strip()
        header = json.loads((classroom / name / "attempt.json").read_bytes())
        return header["lab"] == lab and not header.get("final_points")
    except (OSError, ValueError, LookupError, TypeError):
        return False


def lab_folder(name: str) -> Path:
    """Return the lab's folder; the name must be valid for containers and paths."""
    if not _LAB_NAME_PATTERN.fullmatch(name):
        raise LabError.of("lab.bad-name", USAGE, name=name)
    return home() / "labs" / name


def lab_names() -> list[str]:
    """Return the names of the labs that exist in the state folder."""
    names = (path.parent.name for path in home().glob("labs/*/lab.json"))
    return sorted(filter(_LAB_NAME_PATTERN.fullmatch, names))


def use_temporary_home(folder: str) -> None:
    """Keep this process's labs apart from the user's, as for a test."""
    os.environ.update(QUORUMLAB_USER_HOME=str(home()), LABCTL_HOME=folder)


def user_lab_folders() -> list[Path]:
    """Return the folders of the labs that the user's own commands would see."""
    root = Path(os.environ.get("QUORUMLAB_USER_HOME") or home())
    return sorted(path.parent for path in root.glob("labs/*/lab.json"))


@contextmanager
def environment(**values: str) -> Iterator[None]:
    """Set environment variables temporarily."""
    before = {name: os.environ[name] for name in values if name in os.environ}
    os.environ.update(values)
    try:
        yield
    finally:
        for name in values:
            os.environ.pop(name, None)
        os.environ.update(before)
