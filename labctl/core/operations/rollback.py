"""Undo an `up` that has failed or was interrupted."""

import contextlib
import signal
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence

from labctl.base.errors import TIMED_OUT, LabError, NotSettled, SlowStart, StartFailed
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import NodeEnded
from labctl.core.files.home import home
from labctl.core.files.ownership import has_server_data, remove_files
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.progress import waiting_for_engine
from labctl.core.runtimes.base import DOWN, wait_until
from labctl.core.runtimes.together import handling_ctrl_c

_KILL_TIMEOUT_S = 30  # how long a killed process may take to disappear


@contextlib.contextmanager
def rolled_back_on_failure(
    lab: OpenLab, sids: Sequence[int], *, fresh: bool
) -> Iterator[None]:
    """Stop these nodes if the block fails or gets Ctrl-C, and remove a fresh lab.

    In an existing lab, or with a student's code, a server that exits or cannot
    join is an outcome to look into. The others go on running then.
    """
    # A lab may have lost its lab.json, and have its data: those are not ours to undo.
    is_new = fresh and not has_server_data(lab.folder)
    try:
        yield
    except BaseException as error:
        is_outcome = isinstance(error, NotSettled | StartFailed)
        if is_outcome and (lab.topology.code_paths or not fresh):
            raise
        with handling_ctrl_c(signal.SIG_IGN):
            _roll_back(lab, sids, fresh=is_new)
        if is_new and isinstance(error, SlowStart):
            error.hint = None  # the lab is gone; the rollback has named its logs
        raise


def _roll_back(lab: OpenLab, started: Sequence[int], *, fresh: bool) -> None:
    """Stop the nodes just started, save their logs, and remove a brand-new lab."""
    stamp = time.strftime("%Y%m%d-%H%M%S")
    log_folder = home() / "failed" / f"{lab.topology.lab}-{stamp}"
    try:
        with waiting_for_engine(lab, Text("up.rolling-back")):
            kill_nodes(lab, started)
            with contextlib.suppress(OSError):  # a full disk may be why `up` failed
                lab.runtime.save_logs(log_folder)
            if fresh:
                lab.remove()
    except LabError as error:  # the engine is gone: the folder says what to clear
        params = {"why": error.message, "lab": lab.suffix}
        lab.console.warning(Text("up.half", params))
        return
    if any(file.stat().st_size for file in log_folder.glob("*/*")):
        lab.console.print(Text("up.rolled-back", {"folder": log_folder}))
    else:
        remove_files(log_folder)
        lab.console.print(Text("up.rolled-back.no-logs"))


def kill_nodes(lab: OpenLab, sids: Sequence[int]) -> None:
    """Kill these nodes and wait for them to exit; LabError if one does not."""
    boots = running_boots(lab, sids)
    for sid in boots:
        with contextlib.suppress(OSError):  # the disk may be full
            lab.record_event(NodeEnded(sid, "killed"))
    for sid in sids:
        lab.runtime.send_signal(sid, "KILL")
    await_exit(lab, boots)


def running_boots(lab: OpenLab, sids: Iterable[int]) -> dict[int, str]:
    """Return the boot nonce of each of these nodes that runs or is paused."""
    runs = {sid: lab.runtime.process_state(sid) for sid in sids}
    return {sid: run.boot for sid, run in runs.items() if run.condition != DOWN}


def await_exit(lab: OpenLab, boots: Mapping[int, str]) -> None:
    """Wait for these killed runs to end; a swarm may have started the next ones.

    LabError if one does not end.
    """

    def alive() -> tuple[int, ...]:
        now = running_boots(lab, boots)
        return tuple(sid for sid in now if now[sid] == boots[sid])

    if not wait_until(lambda: not alive(), _KILL_TIMEOUT_S, 0.02):
        nodes = alive()
        raise LabError.of("node.unended", TIMED_OUT, nodes=nodes, limit=_KILL_TIMEOUT_S)
