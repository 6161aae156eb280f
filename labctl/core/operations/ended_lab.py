"""Archive a lab whose servers were removed by the Compose that made them."""

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from labctl.core.config import topology as plans
from labctl.core.config.capabilities import Adopted, has
from labctl.core.files.home import lab_folder
from labctl.core.files.lock import locked
from labctl.core.lab.open_lab import open_lab


def retire_ended_lab(name: str, console: Console) -> None:
    """Archive such a lab, if there is one, so that its name is free."""
    folder = lab_folder(name)
    topology = plans.load(folder)
    if topology is None or not has(topology.runtime, Adopted):
        return
    from labctl.core.lab.runs import archive_lab, run_id

    with locked(folder, "up"):
        lab = open_lab(name, console)
        assert isinstance(lab.runtime, Adopted)
        if all(lab.runtime.process_state(sid).is_removed for sid in lab.topology.sids):
            if path := archive_lab(lab):
                console.print(Text("compose.ended", {"id": run_id(path)}))
            console.print(Text("compose.replaced", {"note": lab.runtime.ending_note()}))
            lab.remove()
