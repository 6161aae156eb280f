"""Starts a simulated lab's servers and named clients again, after an upgrade."""

from collections.abc import Sequence
from contextlib import suppress

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import ENGLISH
from labctl.base.system import clock
from labctl.core.clients import background
from labctl.core.clients.endpoints import SESSION_MS
from labctl.core.clients.named_client import ClientSpec, start_client
from labctl.core.config.fault_ledger import Ledger
from labctl.core.events.lab_events import LabUpgraded, NodeEnded
from labctl.core.events.settled import Goal, blocked_links, settled
from labctl.core.faults.client_targets import NAMED_CLIENT
from labctl.core.faults.inject import schedule_expiry
from labctl.core.faults.signals import pause_processes
from labctl.core.faults.waiting import SETTLE_TIMEOUT_S, settle
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.lab.runs import current_recording
from labctl.core.operations.edits import announce_starts, replace_deleted_configs
from labctl.core.operations.start import launch
from labctl.core.runtimes.base import UP
from node.events.events import Record, SessionOpened

_SHORT_WAIT_S = 1.0  # enough for an election, and it takes little from a timed fault


def restart_from_disks(name: str, release: str, *running: str) -> None:
    """Start the servers that were running in that release, with their faults."""
    console = Console(ENGLISH)
    console.is_mute = True
    lab = open_lab(name, console)
    sids = tuple(map(int, running))
    records = current_recording(lab).records
    # A command that was killed has left events beyond the script's end.
    last_ms = max([clock.now_ms(), *(record.at_ms for record in records)])
    clock.sleep((last_ms - clock.now_ms()) / 1000)
    faults = Ledger(lab.folder).active()
    lab.command_id = lab.recorder.record(LabUpgraded(release, sids))
    for sid in sids:
        lab.record_event(NodeEnded(sid, "terminated"))

    # The paused servers first, so that the others elect a leader without them.
    paused = [sid for sid in sids if any(sid in fault.paused for fault in faults)]
    _start(lab, paused)
    pause_processes(lab, lab.nodes(UP, among=paused))
    for fault in faults:
        if fault.paused and fault.until_ms:
            schedule_expiry(lab, fault.id)
    _start(lab, [sid for sid in sids if sid not in paused])
    _restart_clients(lab, records)
    has_timed_fault = any(fault.until_ms for fault in faults)
    with lab.monitor() as monitor:
        monitor.until(
            lambda cluster: settled(cluster, blocked_links(cluster)),
            _SHORT_WAIT_S if has_timed_fault else SETTLE_TIMEOUT_S,
        )


def _start(lab: OpenLab, sids: Sequence[int]) -> None:
    """Start servers together; a refused one stays down, and the notice names it.

    One by one, the first majority would decide just as a better vote arrives.
    """
    with suppress(LabError), lab.monitor() as monitor:
        for sid in sids:
            with suppress(LabError):
                replace_deleted_configs(lab, [sid])
                announce_starts(lab, monitor, [sid])
                launch(lab, monitor, [sid])
        if started := monitor.liveness.expected.intersection(sids):
            settle(lab, monitor, Goal(tuple(sorted(started)), must_settle=False))


def _restart_clients(lab: OpenLab, records: Sequence[Record]) -> None:
    """Let named clients keep their sessions and ephemeral znodes; others have ended."""
    timeouts_ms = {
        record.event.session: record.event.timeout_ms
        for record in records
        if isinstance(record.event, SessionOpened)
    }
    name, sids = lab.topology.lab, lab.topology.sids
    for client in background.running(lab.folder):
        status = background.read_status(client.path)
        client.path.unlink()
        if client.what == NAMED_CLIENT:
            session = int(status.get("session", "0"), 16)
            timeout_ms = timeouts_ms.get(session, SESSION_MS)
            start_client(ClientSpec(name, client.detail, sids, timeout_ms, session))
