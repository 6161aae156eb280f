"""`labctl down`: stop the lab and delete it with its data; calling it twice is safe."""

from collections.abc import Callable
from contextlib import suppress
from itertools import product
from pathlib import Path
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, ENVIRONMENT, NO_SPACE_ERRNOS, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.clients.background import stop_all as end_helpers
from labctl.core.config.capabilities import (
    Adopted,
    EngineProvisioning,
    HostProcesses,
    Provisioning,
    SeveralHosts,
    VirtualTime,
    has,
)
from labctl.core.config.starts import read_starts
from labctl.core.config.topology import Topology, load
from labctl.core.events.lab_events import NodeEnded
from labctl.core.faults.signals import end_processes
from labctl.core.files.home import default_runtime, lab_folder, lab_names
from labctl.core.files.lock import lock_holder, locked
from labctl.core.files.ownership import contents, remove_files, remove_if_empty
from labctl.core.files.program_files import read_programs
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.resources import Inventory, find, foreign_paths, is_in_this_home
from labctl.core.lab.runs import archive_lab, run_id
from labctl.core.operations.progress import waiting_for_engine
from labctl.core.operations.prune import (
    confirmed,
    print_kept,
    print_resources,
    remove_resources,
)
from labctl.core.operations.rollback import await_exit, running_boots
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import PAUSED, UP, Runtime
from labctl.core.runtimes.owner import OWNER_FILE
from labctl.core.runtimes.sim_script import CachedClock
from node.system.folder_lock import LOCK_FILE


def down(name: str, console: Console, *, sure: bool) -> None:
    """Stop every node and remove what the lab created, after confirmation.

    This includes resources that outlived the lab's folder, but none of another home.
    """
    folder = lab_folder(name)
    with locked(folder, "down"):
        topology = load(folder)
        if topology is None and not has(default_runtime(), VirtualTime):
            from labctl.core.lab.recovery import compose_lab

            with suppress(LabError):  # containers that form no lab are not ours to end
                topology = compose_lab(name, folder, None, console)
        is_gone = topology is None or _take_down(topology, folder, console, sure=sure)
    if topology is None:
        _remove_orphans(name, console, sure=sure)
    elif is_gone and not has(topology.runtime, VirtualTime):
        _kill_stale_processes(folder, console)
    remove_if_empty(folder.parent)


def _remove_orphans(name: str, console: Console, *, sure: bool) -> None:
    """Remove the resources that outlived a lab of this name in this home."""
    may_have_orphans = not has(default_runtime(), VirtualTime)
    inventory = find(name) if may_have_orphans else Inventory(())
    for warning in inventory.warnings:
        console.warning(warning)
    print_kept(foreign_paths(name), console)
    resources = list(filter(is_in_this_home, inventory.left_over()))
    if not resources:
        _refuse_other_owner(name, inventory)
        console.result(Mark.NONE, Text("down.nothing", {"lab": name}))
        if not all(map(is_in_this_home, inventory.resources)):
            console.print(Text("down.other-home", {"name": name}))
        if others := lab_names():
            console.print(Text("down.other-labs", {"names": tuple(others)}))
        return
    print_resources(resources, console)
    question = Text("prune.sure", {"n": len(resources)})
    if confirmed(console, "down", question, sure=sure):
        remove_resources(resources, console)
        if any(resource.kind == "container" for resource in resources):
            # `_refuse_other_owner` may have asked the user to write this file.
            remove_files(lab_folder(name), only=OWNER_FILE)
            remove_if_empty(lab_folder(name))
    else:
        console.result(Mark.NONE, Text("down.kept", {"lab": name}))


def _refuse_other_owner(name: str, inventory: Inventory) -> None:
    """Raise LabError if this lab's containers are labelled with another host.

    Without the lab's folder, this host's earlier name looks like another host's.
    """
    folder = str(lab_folder(name))
    containers = [
        resource.name
        for resource in inventory.resources
        if resource.kind == "container"
        and is_in_this_home(resource)
        and not resource.ours
    ]
    if containers:
        path = Path(folder, OWNER_FILE)
        raise LabError.of(
            "down.other-owner", CONFLICT, lab=name, container=containers[0], path=path
        )


def _kill_stale_processes(folder: Path, console: Console) -> None:
    """Kill this lab's stale processes, which its folder no longer records."""
    inventory = find(folder.name, engine=False)
    stale = list(filter(is_in_this_home, inventory.left_over()))
    if stale:
        print_resources(stale, console)
        remove_resources(stale, console)


def _end_programs(folder: Path, console: Console) -> None:
    if programs := read_programs(folder):
        from labctl.core.programs.ending import kill_programs  # a browser has no psutil

        if survivors := kill_programs(folder, programs):
            pids = " ".join(map(str, survivors))
            console.warning(Text("program.survives", {"pids": pids}))


def _take_down(
    topology: Topology, folder: Path, console: Console, *, sure: bool
) -> bool:
    name = folder.name  # a copy of a lab's folder has the original's topology
    lab = OpenLab.at(topology, folder, console)
    servers.check_command(lab.runtime, "down")
    lab.name_silent_hosts()
    question = Text("down.sure", {"lab": name})
    deletes_data = isinstance(lab.runtime, Provisioning)
    if deletes_data and not confirmed(console, "down", question, sure=sure):
        console.result(Mark.NONE, Text("down.kept", {"lab": name}))
        return False
    lab.detector.check()
    if isinstance(lab.runtime, EngineProvisioning):
        for guest in lab.runtime.guests():
            console.field("kept", Text("prune.guest", {"name": guest}))
    with suppress(OSError):  # on a full disk, running commands notice it later
        lab.down_marker.touch()
    own_folders = _data_folders_of_user(lab)
    record = None
    try:
        with waiting_for_engine(lab, Text("down.waiting")):
            _end_programs(folder, console)
            end_helpers(folder)
            stopped = _stop_nodes(lab)
            record = _archive(lab, stopped)
            removed_names = lab.remove()
    except BaseException as error:
        lab.down_marker.unlink(missing_ok=True)  # the lab is still there
        is_undone = has(topology.runtime, VirtualTime)  # by its simulation
        if is_undone and record and (folder / "lab.json").exists():
            record.unlink()  # or an exercise would count the lab's events twice
        if isinstance(error, KeyboardInterrupt) and not is_undone:
            console.remark(Text("down.interrupted", {"name": name}))
        raise
    deleted_all = deletes_data and not own_folders
    params = {"lab": name, "count": len(topology.sids)}
    key = "down.done" if deleted_all else "down.done.without-data"
    console.result(Mark.GOOD, Text(key, params))
    if not console.summarizes:
        _print_details(lab, stopped.sids, removed_names, record)
    for note in _what_is_left(lab.runtime):
        console.print(note)
    print_kept([folder / name for name in contents(folder).foreign], console)
    for own_folder in own_folders:
        console.print(Text("down.stays", {"folder": own_folder}))
    return True


def _print_details(
    lab: OpenLab, stopped: list[int], removed: list[str], record: Path | None
) -> None:
    """Print what only `-v` shows: each thing that has gone, and the recording."""
    what: str | Text = ", ".join(removed)
    if not what or (what == str(lab.folder) and lab.folder.exists()):
        what = Text("down.own-files", {"folder": lab.folder})
    if stopped:
        lab.console.field("stopped", Text("as-is", {"text": tuple(stopped)}))
    lab.console.field("removed", what)
    if record is not None and lab.console.shows(Role.BACKGROUND):
        params = {"id": run_id(record), "path": record}
        lab.console.field("kept", Text("down.run", params))


def _data_folders_of_user(lab: OpenLab) -> list[str]:
    """Return the data folders that `up --config` was given, or that an edit named."""
    folders = [node.data_dir for node in lab.topology.nodes if not node.owns_data]
    if not has(lab.topology.runtime, HostProcesses):
        return folders
    for home in map(lab.runtime.node_folder, lab.topology.sids):
        for start, key in product(read_starts(home), ("dataDir", "dataLogDir")):
            path = home / start.files.settings.get(key, "")
            is_outside = not path.is_relative_to(lab.folder)
            with suppress(OSError):  # an edit may name a folder that we cannot read
                if is_outside and (path / "version-2").is_dir():
                    folders.append(str(path))
    return [*dict.fromkeys(folders)]


def _what_is_left(runtime: Runtime) -> list[Text]:
    if isinstance(runtime, Adopted):
        return [runtime.ending_note()]
    return runtime.removal_notes() if isinstance(runtime, SeveralHosts) else []


def _running_nodes(lab: OpenLab) -> list[int]:
    if not has(lab.topology.runtime, VirtualTime):
        return lab.nodes(UP, PAUSED)
    with clock.use_clock(CachedClock(lab.folder)):  # its servers may not be loaded
        return lab.nodes(UP, PAUSED)


class _StoppedNodes(NamedTuple):
    """The nodes that `down` has stopped."""

    sids: list[int]
    unrecorded: list[int]  # those whose end could not be written to the recording


def _stop_nodes(lab: OpenLab) -> _StoppedNodes:
    """Kill the running nodes, even if nothing can be written."""
    running = _running_nodes(lab)
    boots = running_boots(lab, running)
    with suppress(OSError):  # `_archive` records what is missing
        lab.record_command("down", (), running)
    stopped, unrecorded = [], []
    for sid in running:
        try:
            end_processes(lab, [sid], graceful=False)
        except LabError:
            if not isinstance(lab.runtime, SeveralHosts):
                raise
            boots.pop(sid, None)  # unreachable; it ends when its resources go
            continue
        except OSError:
            unrecorded.append(sid)
        stopped.append(sid)
    await_exit(lab, boots)
    return _StoppedNodes(stopped, unrecorded)


def _archive(lab: OpenLab, stopped: _StoppedNodes) -> Path | None:
    """Complete the recording and save it.

    If it cannot be saved, the lab's folder stays: it has the only copy of the events,
    which may be a student's work.
    """
    unrecorded = list(stopped.unrecorded)

    def save() -> Path | None:
        if not lab.command_id:
            lab.record_command("down", (), stopped.sids)
        while unrecorded:
            lab.record_event(NodeEnded(unrecorded[0], "killed"))
            del unrecorded[0]  # a second try must not record it again
        return archive_lab(lab)

    if has(lab.topology.runtime, VirtualTime):
        return save()  # on an error, the simulation undoes the whole command
    try:
        return _retry_if_full(lab, save)
    except OSError as error:
        raise LabError.of(
            "down.unsaved",
            ENVIRONMENT,
            name=lab.topology.lab,
            lab=lab.suffix,
            path=error.filename or lab.folder,
            why=error.strerror or error,
        ) from error


def _retry_if_full(lab: OpenLab, save: Callable[[], Path | None]) -> Path | None:
    """Call `save`; if the disk is full, make room and call it once more."""
    try:
        return save()
    except OSError as error:
        if error.errno not in NO_SPACE_ERRNOS:
            raise
    _delete_node_data(lab)
    return save()


def _delete_node_data(lab: OpenLab) -> None:
    """Make room by deleting the nodes' data, which `down` would delete next."""
    for folder in lab.folder.glob("n*/data/version-2"):
        if not lock_holder(folder / LOCK_FILE):
            remove_files(lab.folder, only=folder.relative_to(lab.folder).as_posix())
