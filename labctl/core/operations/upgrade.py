"""Takes over a simulated lab that another release has left.

If its commands replay as they ran, nothing changes. Otherwise the lab keeps its files,
and its servers restart from their disks, as real servers do after an upgrade.

The replay is tried on a copy, and the files are stored before the script refers to
them. So an upgrade can be interrupted anywhere, and the next command finishes it.
"""

import shutil
from tempfile import TemporaryDirectory

from labctl.base.console.console import Console
from labctl.base.errors import DONE
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.config.code_store import store_source, stored_source
from labctl.core.config.fault_ledger import Ledger
from labctl.core.files.home import environment, lab_folder
from labctl.core.files.ownership import contents
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.lab.spent_faults import remove_used_up
from labctl.core.runtimes.base import DOWN, PAUSED, UP
from labctl.core.runtimes.sim_script import (
    UPGRADE,
    CachedClock,
    Script,
    ScriptEntry,
    read_script,
    write_script,
)
from labctl.core.simlab import base_files
from labctl.core.simlab.checkpoint import BACKUP_FOLDER
from labctl.core.simlab.simulation import Simulation
from labctl.core.simlab.state import LabState
from node import VERSION


def upgrade(simulation: Simulation, console: Console) -> None:
    """Migrate a lab to this release. The caller holds its lock."""
    folder = simulation.folder
    script = read_script(folder)
    with clock.use_clock(CachedClock(folder)):
        lab = open_lab(folder.name, console)
        if not script.awaits_restart:
            # A replay that was killed has left only the script intact.
            has_files = not (folder / BACKUP_FOLDER).exists()
            if has_files and not _replays_alike(simulation, script):
                script = _with_restart(lab, script)
            script = script._replace(version=VERSION)
            write_script(folder, script)
        if script.awaits_restart:
            _restart(lab, simulation, script)


def _replays_alike(simulation: Simulation, script: Script) -> bool:
    folder = simulation.folder
    references = {script.rules, *script.code_references()} - {""}
    sources = [stored_source(reference) for reference in references]
    with TemporaryDirectory(prefix="labctl-") as home, environment(LABCTL_HOME=home):
        copy = lab_folder(folder.name)
        for name in contents(folder).files:
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(folder / name, copy / name)
        for source in sources:
            store_source(source)
        spare = Simulation(LabState(copy), simulation.replay)
        return spare.reproduces(read_script(copy))


def _with_restart(lab: OpenLab, script: Script) -> Script:
    """Store the lab's files, and return a script that goes on from them."""
    remove_used_up(Ledger(lab.folder), lab.admin)  # a new server would repeat them
    base_files.save(lab.folder, len(script.commands))
    running = map(str, lab.nodes(UP, PAUSED))
    restart = ScriptEntry((UPGRADE, script.version, *running))
    return script._replace(commands=(*script.commands, restart))


def _restart(lab: OpenLab, simulation: Simulation, script: Script) -> None:
    """Run the script's restart; the notice comes first, or a kill could lose it."""
    _, release, *running = script.commands[-1].args
    key = "sim.upgraded" if running else "sim.upgraded.stopped"
    lab.console.remark(Text(key, {"release": release}))
    simulation.perform(script, (), lambda: DONE, lab.console)
    for sid in lab.nodes(DOWN, among=map(int, running)):
        params = {"sid": sid, "lab": lab.suffix}
        lab.console.remark(Text("sim.upgraded.refused", params))
    if running and not any(view.serving for view in lab.look()):
        lab.console.remark(Text("sim.upgraded.idle", {"lab": lab.suffix}))
