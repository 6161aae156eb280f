"""Tells what the user has edited, and keeps it, before a server starts with it."""

from collections.abc import Iterable, Iterator, Sequence

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_atomically
from labctl.core.config.capabilities import LocalServers, Provisioning, has
from labctl.core.config.config_files import escape, zoo_cfg
from labctl.core.config.lab_configs import config_bytes, config_text, is_utf16
from labctl.core.config.server_files import ServerFiles, settings_in
from labctl.core.config.starts import last_start, started_configs
from labctl.core.events.lab_events import ConfigEdited
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.next_start import next_files, record_starts
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.start_record import edits
from labctl.core.operations.config_problems import (
    folder_changes,
    has_own_containers,
    problems_of,
    unhonoured,
)
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN

_LAB_KEYS = ("quorumlab.lab", "quorumlab.events")  # the lab hears a server by them
_CHANGES_MAX = 20  # lines that a start shows of one file


def replace_deleted_configs(lab: OpenLab, sids: Sequence[int]) -> None:
    """Generate the files of those stopped nodes whose zoo.cfg the user has deleted."""
    for sid in sids:
        if isinstance(lab.runtime, Provisioning) and not lab.runtime.has_config(sid):
            servers.configure(lab.runtime, sid)


def review_edits(lab: OpenLab, sids: Sequence[int]) -> dict[int, ServerFiles]:
    """Return the files for these nodes' next start; LabError if they cannot work."""
    upcoming = {}
    for sid in sids:
        present = lab.runtime.server_files(sid)
        if has_own_containers(lab):
            for message in _rescue_container_edits(lab, sid, present):
                lab.console.remark_once(message)
        upcoming[sid] = files = next_files(lab.runtime, sid, present)
        _check_usable(lab, sid, files)
        for message in folder_changes(lab, sid, files.settings):
            lab.console.remark_once(message)
    return upcoming


def _check_usable(lab: OpenLab, sid: int, files: ServerFiles) -> None:
    """Print all that keeps a node from starting with these files, and refuse."""
    start = last_start(lab.runtime.node_folder(sid))
    is_local = has(lab.topology.runtime, LocalServers)
    paths = [files.configs[0].path, files.myid.path] if is_local else [files.source]
    for path in (lab.runtime.node_folder(sid) / name for name in paths if name):
        if path.is_file() and is_utf16(config_bytes(path)):
            raise LabError.of("edit.utf-16", USAGE, path=path)
    problems = [*_lost_lab_lines(lab, sid, files)]
    problems += unhonoured(lab, sid, files.settings)
    if not problems:
        return
    if start:
        _print_edits(lab, edits(sid, start.files, files))
    for problem in problems:
        lab.console.remark(problem)
    params = {"sid": sid, "path": files.editable_path, "lab": lab.suffix}
    raise LabError(
        Text("edit.refused", params), Text("edit.refused.hint", params), USAGE
    )


def announce_starts(lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]) -> None:
    """Record the files that these nodes start with; print edits and their problems."""
    files = review_edits(lab, sids)
    running = [peer.sid for peer in monitor.cluster.peers.values() if peer.up]
    was_new = not (running or started_configs(lab.folder, lab.topology.sids))
    were_alone = [sid for sid in sids if monitor.cluster.peers[sid].is_standalone]
    changed = record_starts(monitor, files, lab.command_id)
    _print_edits(lab, changed)
    for sid, config in started_configs(lab.folder, were_alone).items():
        if not config.is_standalone:
            lab.console.warning(Text("edit.rejoins", {"sid": sid}))
    # The files of a new lab were checked by `up`.
    if changed or (monitor.cluster.odd and not was_new):
        for remark in problems_of(lab, [*running, *sids]):
            remark.show(lab.console)
        lab.console.gap()


def pending_edits(lab: OpenLab, sid: int, present: ServerFiles) -> Iterator[Text]:
    """Yield the lines that have changed since a running server read its files."""
    start = last_start(lab.runtime.node_folder(sid))
    if start is None or lab.condition(sid) == DOWN:
        return
    for edit in edits(sid, start.files, next_files(lab.runtime, sid, present)):
        yield from _edit_lines(edit, "edit.pending")


def _print_edits(lab: OpenLab, found: Iterable[ConfigEdited]) -> None:
    for edit in found:
        heading, *changes = _edit_lines(edit, "edit.since-start")
        lab.console.heading(heading)
        for change in changes:
            lab.console.print(change)
        lab.console.gap()


def _edit_lines(edit: ConfigEdited, heading: str) -> Iterator[Text]:
    yield Text(heading, {"sid": edit.sid, "file": edit.file})
    for change in edit.changes[:_CHANGES_MAX]:
        yield Text("as-is", {"text": change})
    if more := len(edit.changes[_CHANGES_MAX:]):
        yield Text("files.more", {"count": more})


def _rescue_container_edits(
    lab: OpenLab, sid: int, inside: ServerFiles
) -> Iterator[Text]:
    """Save an edit that a new container will lack, or say that it has no effect."""
    path = lab.runtime.node_folder(sid) / "zoo.cfg"
    start = last_start(path.parent)
    copy, text = config_text(path), inside.configs[0].text
    params = {"sid": sid, "path": path, "inside": inside.configs[0].path}
    if inside.myid.text.strip() not in ("", str(sid)):
        yield Text("edit.myid-reset", {"sid": sid, "id": inside.myid.text.strip()[:20]})
    if text in ("", copy):
        return
    if inside.source is None:  # the container does not get the lab's copy
        if start and copy and _lacks_edit(inside, start.copy, copy):
            key = "edit.unread.dynamic" if lab.topology.dynamic else "edit.unread"
            yield Text(key, params)
        return
    given = start.copy if start else _generated_config(lab, sid)
    if text != given:
        kept = path.with_name("zoo.cfg.container")
        write_atomically(kept, text.encode())
        yield Text("edit.kept", {**params, "kept": kept})


def _generated_config(lab: OpenLab, sid: int) -> str:
    plan = lab.runtime.topology
    return zoo_cfg(plan, plan.node(sid), lab.folder)


def _lacks_edit(inside: ServerFiles, old_copy: str, new_copy: str) -> bool:
    """Return whether a setting that has changed in the lab's copy is not in force."""
    old, new, settings = settings_in(old_copy), settings_in(new_copy), inside.settings
    changed = (key for key in old | new if old.get(key) != new.get(key))
    return any(settings.get(key) != new.get(key) for key in changed)


def _lost_lab_lines(lab: OpenLab, sid: int, files: ServerFiles) -> Iterator[Text]:
    """Yield an error for each of the lab's own lines that an edit has changed."""
    start, settings = last_start(lab.runtime.node_folder(sid)), files.settings
    is_ours = isinstance(lab.runtime, Provisioning) and sid not in lab.topology.java
    if not (start and settings and is_ours):
        return
    before = start.files.settings
    planned = settings_in(_generated_config(lab, sid))
    is_local = has(lab.topology.runtime, LocalServers)
    for key in _LAB_KEYS:
        value = settings.get(key)
        if key not in before or value in (before[key], planned[key]):
            continue
        params = {"sid": sid, "line": f"{key}={escape(before[key])}"}
        if value is None:
            yield Text("edit.lab-line", params)
        elif is_local or value != "stderr":
            yield Text("edit.lab-line.changed", params)
