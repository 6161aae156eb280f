"""Records what happens to a lab's servers without labctl, such as `docker kill`.

There is no daemon. Each command compares the runtime with the recording before it
acts, and so does a running `watch`. The differences become events in `lab.jsonl`, from
which everything else reads them. `nN/seen.json` has each node's last known state, so
that the recording need not be read while nothing has changed.

It misses links through a second network, and a stopped server's deleted files. A server
restarted from outside has no faults until the next command. Compose's health checks
soon push an action out of the 256 events that Docker remembers.
"""

import json
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from itertools import chain
from math import inf
from typing import TYPE_CHECKING

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.base.system.atomic import write_atomically
from labctl.core.config.capabilities import ContainerControl, Sighting, VirtualTime, has
from labctl.core.config.fault_ledger import Ledger
from labctl.core.events.fault_kinds import CONTAINER_FAULTS
from labctl.core.events.lab_events import (
    FaultHealed,
    NodeResumed,
    NodeStartedOutside,
)
from labctl.core.files.lock import locked_if_free
from labctl.core.lab.admin import admin_client
from labctl.core.lab.fault_sync import (
    apply_container_faults,
    end_faults_of_removed_containers,
    reapply_container_faults,
    reconcile_faults,
)
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun, Runtime

if TYPE_CHECKING:  # `status` usually needs no events, which take long to import
    from labctl.core.lab.differences import Missing
    from node.events.events import Record

_SEEN_FILE = "seen.json"


class ChangeDetector:
    """Keeps one lab's recording in step with its servers."""

    def __init__(self, runtime: Runtime) -> None:
        self.runtime = runtime
        # Nothing but labctl can touch a simulated server.
        self.is_active = not has(runtime.name, VirtualTime)
        self.unstored: list[Record] = []  # because the disk is full

    def expect(self, sid: int, condition: str, run: NodeRun | None = None) -> None:
        """Note that labctl itself has put a node into this condition."""
        if self.is_active:
            with suppress(LabError):
                run = run or self.runtime.process_state(sid)
                self._save(sid, run._replace(condition=condition), clock.now_ms())

    def check(self) -> list["Record"]:
        """Record and return the differences, if any node's state has changed."""
        if self.is_active:
            with suppress(LabError, OSError):  # the command reports a missing engine
                if any(map(self._has_changed, self._runs().items())):
                    return self.record()
        return []

    def complete(self, records: Sequence["Record"]) -> bool:
        """Record what these records lack, such as a pause that is over; True if any."""
        from labctl.core.events.routine import ROUTINE

        # Routine events can date what is missing, but never show that anything is.
        telling = [record for record in records if type(record.event) not in ROUTINE]
        if self.is_active and self._missing(telling, clock.now_ms(), self._runs()):
            return bool(self.record())
        return False

    def record(self) -> list["Record"]:
        """Record and return the differences, unless another command is at work."""
        from labctl.core.events.recording import parse, parse_condensed
        from labctl.core.lab.differences import is_running

        runtime = self.runtime
        if not self.is_active or not (runtime.folder / "lab.json").exists():
            return []
        with locked_if_free(runtime.folder) as is_free:
            resumes = self._resume_count()
            if not is_free or resumes is None:
                return []
            now_ms, runs = clock.now_ms(), self._runs()
            for sid, _ in filter(self._has_changed, runs.items()):
                servers.collect_events(runtime, sid)
            records = parse_condensed("", self._lines()).records
            missing = self._missing(records, now_ms, runs)
            if any(isinstance(item.event, NodeResumed) for item in missing):
                records = parse("", self._lines()).records  # any write may date it
                missing = self._missing(records, now_ms, runs)
            if runs != self._runs() or resumes != self._resume_count():
                return []  # the evidence is of two moments; the next check repeats this
            new_records = self._store([*self._note_starts(missing, runs), *missing])
            were_silent = [sid for sid in runs if self._load(sid)[0].is_host_silent]
            for sid, run in filter(self._has_changed, runs.items()):
                # A node that is starting has yet to publish its first event.
                is_known = run.condition == DOWN or is_running(
                    [*records, *new_records], sid
                )
                if is_known and not self.unstored:
                    self._save(sid, run, now_ms)
            with suppress(LabError, OSError):
                self._restore_faults(missing, runs)
                for sid in were_silent:  # faults may have been set or healed since
                    if runs[sid].condition == UP:
                        ledger = Ledger(runtime.folder)
                        reconcile_faults(ledger, admin_client(runtime), sid)
            return new_records

    def _lines(self) -> Iterable[str]:
        from labctl.core.runtimes.java.streams import event_streams
        from node.events.events import encode

        return chain(*event_streams(self.runtime), map(encode, self.unstored))

    def _resume_count(self) -> int | None:
        """Count the recorded resumes; None while an action is not recorded yet.

        A timed pause ends without the lab's lock.
        """
        from labctl.core.events.recorder import pending_since_ms, read_events

        if pending_since_ms(self.runtime.folder) < inf:
            return None
        return len(read_events(self.runtime.folder, "NodeResumed"))

    def _runs(self) -> dict[int, NodeRun]:
        return {
            sid: self.runtime.process_state(sid) for sid in self.runtime.topology.sids
        }

    def _missing(
        self, records: Sequence["Record"], now_ms: float, runs: Mapping[int, NodeRun]
    ) -> list["Missing"]:
        from labctl.core.lab.differences import Evidence, missing_events
        from labctl.core.runtimes.exits import last_error

        topology = self.runtime.topology
        sightings: Mapping[int, Sequence[Sighting]] = {}
        if isinstance(self.runtime, ContainerControl):
            sightings = self.runtime.sightings()
        missing = []
        for sid, run in runs.items():
            seen, seen_ms = self._load(sid)
            evidence = Evidence(
                sid,
                peers=tuple(peer for peer in topology.sids if peer != sid),
                run=run,
                now_ms=now_ms,
                sightings=sightings.get(sid, ()),
                seen_running_ms=0.0 if seen.condition == DOWN else seen_ms,
                has_error=run.condition == DOWN and bool(last_error(self.runtime, sid)),
                sync_limit_ms=topology.sync_limit_s * 1000,
            )
            missing += missing_events(records, evidence)
        return missing

    def _note_starts(
        self, missing: Sequence["Missing"], runs: Mapping[int, NodeRun]
    ) -> list["Missing"]:
        """Store the files of servers that others have started; return their edits."""
        from labctl.core.lab.differences import Missing
        from labctl.core.lab.start_record import note_starts

        running = [sid for sid, run in runs.items() if run.condition != DOWN]
        starts = {e.sid: ms for ms, e in missing if isinstance(e, NodeStartedOutside)}
        files = {}
        for sid in starts.keys() & running:
            with suppress(LabError):  # the lab then knows no more than before
                files[sid] = self.runtime.server_files(sid)
        if not files:
            return []
        at_ms = min(starts[sid] for sid in files)
        events = note_starts(self.runtime, files, running, outside_at_ms=at_ms)
        return [Missing(at_ms, event) for event in events]

    def _store(self, missing: Sequence["Missing"]) -> list["Record"]:
        """Return the events as records, even if a full disk cannot take them."""
        from labctl.core.events.recorder import Recorder

        recorder = Recorder(self.runtime.topology.lab, self.runtime.folder)
        records = [recorder.dated(item.event, item.at_ms) for item in missing]
        self.unstored += records
        with suppress(OSError):
            while self.unstored:
                recorder.store(self.unstored[0])
                del self.unstored[0]
        return records

    def _restore_faults(
        self, missing: Sequence["Missing"], runs: Mapping[int, NodeRun]
    ) -> None:
        """Drop the pauses that somebody ended; give returning nodes their faults."""
        from labctl.core.events.recorder import Recorder

        runtime = self.runtime
        self._end_orphaned_faults(runs)
        ledger = Ledger(runtime.folder)
        changed = {getattr(item.event, "sid", None) for item in missing}
        paused = {sid for sid, run in runs.items() if run.condition == PAUSED}
        for entry in ledger:
            if changed & set(entry.paused) and not paused & set(entry.paused):
                ledger.drop(entry.id)
                recorder = Recorder(runtime.topology.lab, runtime.folder)
                recorder.record(FaultHealed(entry.id, "outside"))
        for _, event in missing:
            has_returned = isinstance(event, NodeStartedOutside | NodeResumed)
            if has_returned and runs[event.sid].condition == UP:
                reapply_container_faults(runtime)
                reconcile_faults(ledger, admin_client(runtime), event.sid)

    def _end_orphaned_faults(self, runs: Mapping[int, NodeRun]) -> None:
        """End the faults of removed containers, also in those that replaced them.

        A new container gets a fault while any of that fault's first containers is left.
        """
        runtime = self.runtime
        for entry in end_faults_of_removed_containers(runtime):
            for sid, kinds in entry.commands.items():
                if sid not in runs or runs[sid].condition != UP:
                    continue
                if CONTAINER_FAULTS in kinds:
                    apply_container_faults(runtime, [sid])
                else:
                    reconcile_faults(Ledger(runtime.folder), admin_client(runtime), sid)

    def _has_changed(self, node: tuple[int, NodeRun]) -> bool:
        sid, run = node
        seen, _ = self._load(sid)
        if seen.condition == DOWN:  # it may still be exiting
            run = run._replace(condition=DOWN)
        return _outline(run) != _outline(seen)

    def _load(self, sid: int) -> tuple[NodeRun, float]:
        try:
            seen = json.loads((self.runtime.node_folder(sid) / _SEEN_FILE).read_bytes())
            return NodeRun(**seen["run"]), float(seen["at_ms"])
        except (OSError, ValueError, KeyError, TypeError):
            return NodeRun(DOWN), 0.0

    def _save(self, sid: int, run: NodeRun, at_ms: float) -> None:
        text = json.dumps({"run": run._asdict(), "at_ms": at_ms})
        with suppress(OSError):  # the next command then reads the recording
            write_atomically(self.runtime.node_folder(sid) / _SEEN_FILE, text.encode())


def _outline(run: NodeRun) -> tuple[str, str, str, bool, bool]:
    return run.condition, run.boot, run.started, run.is_disconnected, run.is_host_silent
