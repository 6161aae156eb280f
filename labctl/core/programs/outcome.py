"""What a command on programs ends with: its warnings, and what to type next."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.recording import Recording
from labctl.core.narration.client_findings import findings
from labctl.core.narration.client_timeline import Beat
from labctl.core.narration.program_findings import program_findings
from labctl.core.narration.timeline import Timeline
from labctl.core.programs.consequences import Consequences
from node.client_events import WatchFired
from node.events import Record, SessionExpired


@dataclass
class Outcome:
    """The lab after a command on these programs."""

    names: Sequence[str]
    state: Consequences
    past: Recording  # before the command
    records: Sequence[Record]  # since then
    cluster: ClusterState

    @cached_property
    def timeline(self) -> Timeline:
        """The recording so far."""
        return Timeline(self.past._replace(records=(*self.past.records, *self.records)))

    def warnings(self) -> Iterator[Text]:
        """Yield what has not happened after all, and any mistakes of the programs."""
        has_quorum = self.cluster.verdict().quorum
        for name in self.names:
            if self.state.expiring([name]):
                key = "program.unexpired" if has_quorum else "program.no-quorum"
                yield Text(key, {"name": name})
            elif self.state.reconnecting([name]):
                yield Text("program.unaware", {"name": name})
            elif self.state.silenced([name]) and self._has_expired(name):
                yield Text("program.deposed", {"name": name})
        numbered = enumerate(self.records, len(self.past.records) + 1)
        yield from findings(self.timeline, [Beat(*each) for each in numbered])

    def _has_expired(self, name: str) -> bool:
        events = (record.event for record in self.records)
        expiries = (event for event in events if isinstance(event, SessionExpired))
        return any(self.state.owners.get(it.session) == name for it in expiries)

    def next_steps(self) -> Iterator[Text]:
        """Yield whose story to read, and how to go on with the first program."""
        name = self.names[0]
        notified = [
            self.state.owners[record.event.session]
            for record in self.records
            if isinstance(record.event, WatchFired)
            and record.event.session in self.state.owners
        ]
        suspects = [
            finding.program
            for finding in program_findings(self.timeline.recording.records)
            if finding.number > len(self.past.records)
        ]
        why = Text("next.program.why", {"name": [name, *notified, *suspects][-1]})
        latest = self.state.latest.get(name)
        has_just_started = any(record.event is latest for record in self.records)
        if latest and latest.state == "started" and has_just_started:
            yield Text("next.program.kill", {"name": name})
        yield why
        if latest and latest.is_end:
            yield Text("next.program.start", {"name": name})
        elif latest and latest.state == "paused":
            yield Text("next.program.resume", {"name": name})
