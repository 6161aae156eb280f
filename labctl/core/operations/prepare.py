"""Write what a lab's servers need before they start: lab.json, zoo.cfg and myid."""

from collections.abc import Sequence
from pathlib import Path

from labctl.base.console.progress import print_progress
from labctl.base.system import clock
from labctl.core.config import topology as plans
from labctl.core.config.capabilities import Provisioning, VirtualTime, has
from labctl.core.config.custom_settings import custom_settings
from labctl.core.config.rewrites import reporting_rewrites
from labctl.core.config.starts import may_reconfigure
from labctl.core.events.lab_events import LabOpened
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes import servers


def prepare(lab: OpenLab, sids: Sequence[int], *, fresh: bool, together: bool) -> None:
    """Record the `up`, and create the files, and any network, that the nodes need."""
    topology = lab.topology
    if fresh:
        plans.save(topology, lab.folder)
        settings = _settings_to_record(lab)
        lab.record_event(
            LabOpened(topology.voters, topology.observers, topology.runtime, settings)
        )
    flags = {"--together": together, "--dynamic": topology.dynamic}
    flags["--patient"] = plans.PATIENT_SETTINGS.items() <= topology.settings.items()
    lab.record_command("up", [flag for flag, is_set in flags.items() if is_set], sids)
    if not isinstance(lab.runtime, Provisioning):
        return
    with reporting_rewrites(lab.folder, lab.console.remark):
        for sid in topology.sids:
            if _is_config_outdated(lab, sid, fresh=fresh):
                servers.configure(lab.runtime, sid)
        print_progress(lab.runtime.create(), lab.console)


def _settings_to_record(lab: OpenLab) -> tuple[str, ...]:
    virtual_clock = clock.current_virtual()
    if virtual_clock and virtual_clock.omits_settings:
        return ()
    return custom_settings(lab.topology, lab.folder)


def _is_config_outdated(lab: OpenLab, sid: int, *, fresh: bool) -> bool:
    """Return whether a zoo.cfg is an earlier lab's, or older than its original."""
    topology = lab.topology
    if may_reconfigure(topology, lab.folder) or has(topology.runtime, VirtualTime):
        return False  # the file belongs to the server, or to the simulation's script
    if not lab.runtime.has_config(sid):
        return False
    if fresh:
        return True
    if sid not in topology.files or not Path(topology.files[sid]).exists():
        return False
    copy = lab.runtime.node_folder(sid) / "zoo.cfg"
    return Path(topology.files[sid]).stat().st_mtime > copy.stat().st_mtime
