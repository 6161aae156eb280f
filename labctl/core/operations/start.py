"""Start nodes in order, each when the ensemble is ready for it.

The order is event-driven: each voter starts once the previous one is looking for a
leader or, after a majority is up, once all running nodes are serving. That is why the
highest id in the first majority leads: n2 of three.
"""

from collections.abc import Sequence

from labctl.base.errors import (
    ASKED_FALSE,
    ENVIRONMENT,
    TIMED_OUT,
    LabError,
    NotSettled,
    StartFailed,
)
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.config.capabilities import PreparedStarts
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.starts import read_starts
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.settled import Ending, Goal, has_started_voting
from labctl.core.faults.stepping import is_step_mode
from labctl.core.faults.waiting import settle
from labctl.core.lab.fault_sync import starting_with_faults
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.spent_faults import full_disk
from labctl.core.operations.config_problems import edit_remedy
from labctl.core.operations.edits import announce_starts, replace_deleted_configs
from labctl.core.operations.progress import waiting_for_engine
from labctl.core.runtimes.exits import exit_cause
from labctl.core.runtimes.together import for_each_node
from node.usercode.parts import ELECTION, PARTS, REPLICATION


def start_nodes(
    lab: OpenLab,
    monitor: EventMonitor,
    sids: Sequence[int],
    *,
    together: bool,
    fails_fast: bool = False,
) -> None:
    """Start these nodes and narrate until all of them serve; LabError if one does not.

    Unless it `fails_fast`, the error waits until every node has had its turn.
    """
    order = sorted(sids, key=lambda sid: sid not in lab.topology.voters)
    lab.update_code()
    replace_deleted_configs(lab, order)
    announce_starts(lab, monitor, order)
    if isinstance(lab.runtime, PreparedStarts):
        with waiting_for_engine(lab, Text("up.preparing")):
            lab.runtime.prepare_starts(order)
    batches = [order] if together else [[sid] for sid in order]
    exits: list[LabError] = []
    timeout: NotSettled | None = None
    ending = Ending.DONE
    for batch in batches:
        is_last = batch is batches[-1]
        launch(lab, monitor, batch)
        # After a timeout, only the last start is worth another wait.
        is_worth_waiting = is_last or timeout is None
        must_settle = is_worth_waiting and lab.settles and not is_step_mode(lab)
        if is_worth_waiting:
            timeout = None
        try:
            ending = settle(lab, monitor, Goal(tuple(batch), must_settle))
        except NotSettled as unsettled:
            if lab.topology.replication_file or not _stalled_by_bug():
                timeout = timeout or unsettled
        _require_student_code(lab, monitor.cluster, batch)
        exits += [
            _exit_error(lab, sid)
            for sid in batch
            if sid not in monitor.liveness.expected
        ]
        error = timeout or next(iter(exits), None)
        if error and (is_last or fails_fast):
            raise error
    if ending is Ending.AWAITS_EDIT:
        _require_joined(lab, monitor.cluster, order)


def launch(lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]) -> None:
    """Start the nodes' processes with their faults, and do not wait for them."""
    message = Text("start.waiting", {"nodes": tuple(sids)})
    with waiting_for_engine(lab, message), starting_with_faults(lab.runtime, sids):
        for_each_node(lab.runtime, lab.start_node, sids)
    for sid in sids:
        monitor.liveness.expect_running(sid)


def _stalled_by_bug() -> bool:
    """Return whether the simulation's monitor has reported a stalled ensemble."""
    monitor = clock.current().monitor()
    return monitor is not None and "stalled" in monitor.verdicts


def _require_student_code(
    lab: OpenLab, cluster: ClusterState, sids: Sequence[int]
) -> None:
    """Raise LabError if a server votes, and has not reported the student's file.

    The server of an older image ignores the file, and runs the built-in code.
    """
    for sid in sids:
        node, peer = lab.topology.node(sid), cluster.peers[sid]
        if peer.is_standalone or not has_started_voting(cluster, sid):
            continue
        reported = {ELECTION: peer.ballots.code, REPLICATION: peer.replication_file}
        for part in PARTS:
            if (file := node.code_file(part)) and not reported[part]:
                raise LabError.of("start.no-code", ENVIRONMENT, sid=sid, file=file)


def _require_joined(lab: OpenLab, cluster: ClusterState, sids: Sequence[int]) -> None:
    """Raise NotSettled for the started nodes that do not serve, and are not cut off."""
    status = cluster.verdict()
    absent = (sid for sid in sids if not cluster.peers[sid].serving)
    if nodes := tuple(sid for sid in absent if sid not in status.cut_off):
        # The files are to blame only if no fault is in the way.
        key = "start.apart.hindered" if status.faults else "start.apart"
        raise NotSettled.of(key, TIMED_OUT, nodes=nodes, lab=lab.suffix)


def _exit_error(lab: OpenLab, sid: int) -> LabError:
    run = lab.runtime.process_state(sid)
    params = {
        "sid": sid,
        "code": "?" if run.exit_code is None else run.exit_code,
        "why": exit_cause(lab.runtime, sid),
    }
    hint = None
    if fault := full_disk(Ledger(lab.folder).active(), sid):
        hint = Text("start.died.full", {"fault": fault, "lab": lab.suffix})
    elif len(read_starts(lab.runtime.node_folder(sid))) > 1:
        hint = edit_remedy(lab, sid)
    return StartFailed(Text("start.died", params), hint, ASKED_FALSE)
