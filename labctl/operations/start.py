"""Start nodes in order, each when the ensemble is ready for it.

The order is event-driven: each voter starts once the previous one is looking for a
leader or, after a majority is up, once all running nodes are serving. That is why the
highest id in the first majority leads: n2 of three.
"""

from collections.abc import Sequence

from labctl.config.capabilities import PreparedStarts
from labctl.config.fault_ledger import Ledger
from labctl.config.starts import read_starts
from labctl.errors import (
    ASKED_FALSE,
    TIMED_OUT,
    LabError,
    NotSettled,
    SlowStart,
    StartFailed,
)
from labctl.events.cluster_state import ClusterState
from labctl.events.settled import SettledCheck, has_started_voting, settled
from labctl.faults.active import blocked_links
from labctl.faults.outcome import Impasse, Standstill
from labctl.faults.stepping import is_step_mode
from labctl.faults.stuck_election import StuckElection
from labctl.i18n.text import Text
from labctl.lab.fault_sync import starting_with_faults
from labctl.lab.monitor import EventMonitor
from labctl.lab.open_lab import OpenLab
from labctl.lab.spent_faults import full_disk
from labctl.operations.config_problems import edit_remedy
from labctl.operations.edits import announce_starts, replace_deleted_configs
from labctl.operations.progress import waiting_for_engine
from labctl.runtimes.exits import exception_hint, exit_cause
from labctl.runtimes.together import for_each_node
from labctl.system import clock
from labctl.system.revision import Departure

STEP_LIMIT_S = 40.0  # initLimit is 20 s; a busy machine may need two tries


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
    timeout = None
    for batch in batches:
        is_last = batch is batches[-1]
        _launch(lab, monitor, batch)
        if timeout and not is_last:  # only the last start is worth another wait
            _await_start(lab, monitor, batch, must_settle=False)
        else:
            timeout = _await_start(lab, monitor, batch, must_settle=True)
        exits += [_exit_error(lab, sid) for sid in batch if sid not in monitor.expected]
        error = timeout or next(iter(exits), None)
        if error and (is_last or fails_fast):
            raise error
        if error and not Departure.STARTS_REMAINING_NODES.applies():
            raise error
    if left_out := _left_out_by_files(lab, monitor.cluster, order):
        hint = Text("start.apart.hint", {"lab": lab.suffix})
        raise NotSettled(Text("start.apart", {"nodes": left_out}), hint, TIMED_OUT)


def _launch(lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]) -> None:
    message = Text("start.waiting", {"nodes": tuple(sids)})
    with waiting_for_engine(lab, message), starting_with_faults(lab.runtime, sids):
        for_each_node(lab.runtime, lab.start_node, sids)
    for sid in sids:
        monitor.expect_running(sid)


def _stalled_by_bug() -> bool:
    """Return whether the simulation's monitor has reported a stalled ensemble."""
    monitor = clock.current().monitor()
    return monitor is not None and "stalled" in monitor.verdicts


def _waits_for_outcome(lab: OpenLab) -> bool:
    return lab.settles and not is_step_mode(lab)  # steps never settle by themselves


def _await_start(
    lab: OpenLab, monitor: EventMonitor, sids: Sequence[int], *, must_settle: bool
) -> NotSettled | None:
    """Wait until these nodes have started or exited, and the ensemble has settled."""
    is_settled = SettledCheck(blocked_links(lab))
    must_settle = _waits_for_outcome(lab) and must_settle
    standstill, impasse = Standstill(lab), Impasse(lab)
    stuck = StuckElection(lab, monitor)

    def done(cluster: ClusterState) -> bool:
        monitor.check_exceptions()
        died = not monitor.expected.issuperset(sids)
        all_voting = all(has_started_voting(cluster, sid) for sid in sids)
        if died or not all_voting:
            return died
        if not must_settle or is_settled(cluster):
            return True
        stuck.check(cluster)
        return standstill.is_reached(cluster) or impasse.is_reached(cluster)

    what = Text("long-wait.start", {"nodes": tuple(sids)})
    try:
        if monitor.until(done, STEP_LIMIT_S, what=what) or _stalled_by_bug():
            return None
    except NotSettled as error:
        return error
    if stuck.file:
        return stuck.error(monitor.cluster)
    params = {"nodes": tuple(sids), "limit": int(STEP_LIMIT_S), "lab": lab.suffix}
    message = Text("start.slow", params)
    if hint := exception_hint(lab.runtime):
        return NotSettled(message, hint, TIMED_OUT)
    if monitor.cluster.odd:
        return NotSettled(message, Text("start.apart.hint", params), TIMED_OUT)
    return SlowStart(message, Text("start.slow.hint", params), TIMED_OUT)


def _left_out_by_files(
    lab: OpenLab, cluster: ClusterState, sids: Sequence[int]
) -> tuple[int, ...]:
    """Return those of these nodes that do not serve because files disagree."""
    if not cluster.odd or not _waits_for_outcome(lab):
        return ()
    if settled(cluster, blocked_links(lab)) or Ledger(lab.folder).active():
        return ()
    return tuple(sid for sid in sids if not cluster.peers[sid].serving)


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
