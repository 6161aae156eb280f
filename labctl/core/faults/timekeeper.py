"""A background process that heals a fault when its time is up, and then exits.

Nodes normally expire their own faults. A paused node cannot, and no node can end a
fault applied to its container from outside. Run as
`python -m labctl.core.faults.timekeeper FOLDER FAULT`.
"""

import sys
import time
from pathlib import Path

from labctl.base.console.json_console import JsonConsole
from labctl.base.errors import LabError, LabLocked
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.topology import load
from labctl.core.faults.inject import expire_fault
from labctl.core.files.lock import TIMEKEEPER_COMMAND, locked
from labctl.core.lab.open_lab import OpenLab

_POLL_S = 1.0  # how often to check whether the fault was healed early
_RETRY_DELAY_S = 0.2


def main(folder: Path, fault: str) -> None:
    """Wait until the fault expires and heal it; exit early if it is already gone."""
    topology = load(folder)
    if topology is None:
        return
    lab = OpenLab.at(topology, folder, JsonConsole("en"))  # it prints no text
    while entry := Ledger(folder).get(fault):
        left_s = entry.until_ms / 1000 - time.time()
        if left_s > 0:
            time.sleep(min(left_s, _POLL_S))
        elif not entry.needs_lifting:
            expire_fault(lab, entry)
            return
        elif _lift(lab, fault):
            return
        else:
            time.sleep(_RETRY_DELAY_S)


def _lift(lab: OpenLab, fault: str) -> bool:
    """Lift a container fault; return False if another command is changing the lab.

    If the engine fails, the fault stays listed for `labctl heal`.
    """
    try:
        with locked(lab.folder, TIMEKEEPER_COMMAND):
            if entry := Ledger(lab.folder).get(fault):
                expire_fault(lab, entry)
    except LabError as error:
        return not isinstance(error, LabLocked)
    return True


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2])
