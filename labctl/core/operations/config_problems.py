"""Says what is wrong with the files that a lab's servers start with."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from labctl.base.console.remark import Remark
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import (
    Containers,
    LocalServers,
    Provisioning,
    VirtualTime,
    has,
)
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.lab_configs import config_bytes, config_text, is_utf16
from labctl.core.config.server_files import settings_in
from labctl.core.config.starts import last_start, read_starts, started_configs
from labctl.core.events.states import FOLLOWING
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.solo_history import solo_history_texts
from labctl.core.lab.spent_faults import full_disk
from labctl.core.lab.status import NodeView
from labctl.core.operations.config_checks import AFTER_STARTING
from labctl.core.runtimes.exits import failed_after_edit

_CONTAINER_KEYS = {  # by the reason for which a container keeps them
    "clientPort": "port",
    "admin.serverPort": "port",
    "clientPortAddress": "address",
    "admin.serverAddress": "address",
    "dataDir": "folder",
    "dataLogDir": "folder",
}


def config_remarks(lab: OpenLab, views: Sequence[NodeView]) -> Iterator[Remark]:
    """Yield what is wrong with the files that the servers started with."""
    yield from map(Remark, _member_remarks(views))
    remarks = [*_file_remarks(lab, views)]
    if not remarks:
        return
    faults = Ledger(lab.folder).active()
    for sid in (view.node.sid for view in views if view.up):
        if fault := full_disk(faults, sid):
            yield Remark(Text("files.full-disk", {"sid": sid, "fault": fault}))
    yield from remarks


def _member_remarks(views: Sequence[NodeView]) -> Iterator[Text]:
    """Say where the members that the servers report differ from the lab's nodes."""
    voters = {*views[0].members.voters}
    if outside := voters - {view.server_id for view in views}:
        yield Text("members.outside", {"nodes": tuple(sorted(outside))})
    for view in views:  # a member without a vote would be OBSERVING
        if voters and view.state == FOLLOWING and view.server_id not in voters:
            yield Text("members.not-one", {"sid": view.node.sid})


def _file_remarks(lab: OpenLab, views: Sequence[NodeView]) -> Iterator[Remark]:
    running = [view.node.sid for view in views if view.up]
    failed = [
        v.node.sid
        for v in views
        if not v.up and failed_after_edit(lab.runtime, v.node.sid)
    ]
    removed = [sid for sid in failed if _was_removed(lab, sid)]
    yield from (Remark(edit_remedy(lab, sid)) for sid in removed)
    failed = [sid for sid in failed if sid not in removed]
    has_strangers = any(
        {*v.quorum.voters} - {*lab.topology.sids} for v in views if v.up and v.quorum
    )
    # The same mistake in every file makes no server odd.
    is_edited = any(v.up and v.config and not v.config.is_original for v in views)
    if failed or has_strangers or is_edited or any(view.is_odd for view in views):
        yield from problems_of(lab, [*running, *failed])
    if _keeps_files_in_containers(lab):
        yield from (Remark(edit_remedy(lab, sid)) for sid in failed)
    for sid in running:  # Docker may have restarted a container with an edit inside
        if start := last_start(lab.runtime.node_folder(sid)):
            yield from map(Remark, unhonoured(lab, sid, start.files.settings))
    yield from unread_edits(lab, running)
    yield from map(Remark, solo_history_texts(lab.runtime, views))


def edit_remedy(lab: OpenLab, sid: int) -> Text:
    """Say how to repair the edited files with which a node has failed to start."""
    folder = lab.runtime.node_folder(sid)
    path = read_starts(folder)[-1].files.editable_path
    params = {"sid": sid, "path": path, "lab": lab.suffix}
    if _was_removed(lab, sid):
        return Text("files.removed", params)
    if _keeps_files_in_containers(lab):  # no editor runs in a stopped one
        return Text("start.died.edited.inside", {**params, "copy": folder / "zoo.cfg"})
    return Text("start.died.edited", params)


def _was_removed(lab: OpenLab, sid: int) -> bool:
    """Return whether a reconfig that the lab did not see finish has dropped a node."""
    start = last_start(lab.runtime.node_folder(sid))
    config = start.config if start else None
    if not (config and config.is_dynamic and config.members):
        return False
    return config.server_id == sid and config.own_line is None


def _keeps_files_in_containers(lab: OpenLab) -> bool:
    return lab.topology.dynamic and has_own_containers(lab)


def unread_edits(lab: OpenLab, running: Sequence[int]) -> Iterator[Remark]:
    """Name the servers that would read another zoo.cfg or myid at a restart."""
    for sid in running:
        for path, started in _started_texts(lab, sid):
            with suppress(LabError, OSError):  # the restart will say what is wrong
                lines = config_text(path).splitlines()
                if is_utf16(config_bytes(path)):
                    yield Remark(Text("edit.utf-16", {"path": path}))
                elif lines and lines != started.splitlines():
                    yield _pending_remark(lab, sid, path)


def _pending_remark(lab: OpenLab, sid: int, path: Path) -> Remark:
    """Advise a restart, unless the edited file would be refused."""
    params = {"sid": sid, "path": path}
    settings = settings_in(config_text(path))
    if problems := [*unhonoured(lab, sid, settings)]:
        return Remark(Text("edit.unusable", params), problems)
    return Remark(Text("edit.unapplied", params), [*folder_changes(lab, sid, settings)])


def folder_changes(
    lab: OpenLab, sid: int, settings: Mapping[str, str]
) -> Iterator[Text]:
    """Say what becomes of a server's data, if these settings name another folder."""
    home = lab.runtime.node_folder(sid)
    start = last_start(home)
    if not (
        start and "dataDir" in settings and has(lab.topology.runtime, LocalServers)
    ):
        return
    before = start.files.settings
    for key in ("dataDir", "dataLogDir"):
        old, new = (home / s.get(key, s.get("dataDir", "")) for s in (before, settings))
        if old == new or key not in {*before, *settings}:
            continue
        params = {"sid": sid, "key": key, "old": old, "new": new}
        if has(lab.topology.runtime, VirtualTime):
            if new != home / "data":
                yield Text("edit.simulated-folder", params)
        elif any(old.glob("version-2/log.*")):
            yield Text("edit.folder-left", params)


def _started_texts(lab: OpenLab, sid: int) -> Iterator[tuple[Path, str]]:
    """Yield a node's editable files on this machine, with their text at its start."""
    folder = lab.runtime.node_folder(sid)
    start = last_start(folder)
    if start is None or start.files.editable_path != str(folder / "zoo.cfg"):
        return
    if not (start.config and start.config.is_dynamic):  # else the server rewrites it
        yield folder / "zoo.cfg", start.files.configs[0].text
    if has(lab.topology.runtime, LocalServers):
        yield folder / start.files.myid.path, start.files.myid.text


def problems_of(lab: OpenLab, sids: Sequence[int]) -> Iterator[Remark]:
    """Yield the findings on the files that these nodes started with."""
    concerned = {*sids, *_owners_of_ids(lab, sids)}
    for check in AFTER_STARTING:
        yield from check(lab.runtime.topology, lab.folder, concerned, lab.console.lang)


def _owners_of_ids(lab: OpenLab, sids: Sequence[int]) -> Iterator[int]:
    """Yield the other nodes that still have a number which one of these has taken."""
    taken = {config.server_id for config in started_configs(lab.folder, sids).values()}
    others = started_configs(lab.folder, {*lab.topology.sids} - {*sids})
    for sid, config in others.items():
        if config.server_id == sid and sid in taken:
            myid = lab.runtime.server_files(sid).myid
            if myid.text.strip() == str(sid):
                yield sid


def has_own_containers(lab: OpenLab) -> bool:
    """Return whether the lab gives its servers their containers and files."""
    runtime = lab.topology.runtime
    return has(runtime, Containers) and has(runtime, Provisioning)


def unhonoured(lab: OpenLab, sid: int, settings: Mapping[str, str]) -> Iterator[Text]:
    """Yield each setting that does not fit the container's ports and volume."""
    if not settings or not has_own_containers(lab) or lab.topology.dynamic:
        return
    from labctl.core.config.config_files import zoo_cfg  # `status` seldom needs it

    node = lab.topology.node(sid)
    planned = settings_in(zoo_cfg(lab.topology, node, lab.folder))
    for key, reason in _CONTAINER_KEYS.items():
        value, expected = settings.get(key), planned.get(key)
        is_default = (key, value) == ("admin.serverPort", None) or value == "0.0.0.0"
        if value != expected and not is_default:
            published = node.admin if key.startswith("admin.") else node.client
            params = {"sid": sid, "key": key, "value": value, "expected": expected}
            params["published"] = f"{node.host}:{published}"
            problem = "missing" if value is None else reason
            yield Text(f"edit.container.{problem}", params)
