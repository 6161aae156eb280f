"""What a command ends with in a lab that has programs: their states, and warnings."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property

from labctl.base.i18n.text import Text
from labctl.core.narration.harms.harm import Harm
from labctl.core.programs.consequences import Consequences
from node.events.client_events import WatchFired
from node.events.events import Record


@dataclass
class Outcome:
    """The programs after a command."""

    names: Sequence[str]  # its targets; none if it was about servers
    state: Consequences
    records: Sequence[Record]  # since it began
    unnamed: Collection[str] = ()  # as their keepers say; the recording follows

    @cached_property
    def harms(self) -> list[Harm]:
        """The harm that holds now."""
        return self.state.rows.harm_search.harms(self.state.rows.cluster)

    def session_of(self, name: str) -> Text | None:
        """Say what has become of a program's latest session, if that is known."""
        session = self.state.sessions.latest_of(name)
        is_unnamed = name in self.unnamed or name in self.state.sessions.unnamed
        if is_unnamed and (session.is_over or session.server is None):
            return Text("program.session.unknown")
        is_abandoned = self.state.has_ended(name) or session.is_orphan
        if not session.id or (session.is_over and is_abandoned):
            return None
        peers = self.state.rows.cluster.peers
        if session.is_lost:
            state = "lost"
        elif session.has_expired:
            state = "expired" if session.is_told else "untold"
        elif session.is_over:
            state = "closed"
        elif is_abandoned:
            state = "left"
        elif self.state.silenced([name]):
            state = "silent"
        elif any(it.paused and sid == session.server for sid, it in peers.items()):
            state = "paused"  # nobody knows whether it has left that server
        else:
            state = "stranded" if session.server is None else "connected"
        return Text(f"program.session.{state}", {"node": session.server})

    def warnings(self) -> Iterator[Text]:
        """Yield what has not happened after all, and any harm to the clients."""
        has_quorum = self.state.rows.cluster.verdict().quorum
        for name in self.names:
            if self.state.expiring([name]):
                key = "program.unexpired" if has_quorum else "program.no-quorum"
                yield Text(key, {"name": name})
        yield from (harm.text for harm in self.harms)

    def next_steps(self) -> Iterator[Text]:
        """Yield whose story to read, and how to go on with the first program."""
        programs = self.state.latest
        harmed = [harm.client for harm in self.harms if harm.client in programs]
        if not self.names:
            yield from (Text("next.program.why", {"name": it}) for it in harmed[:1])
            return
        name = self.names[0]
        events = (record.event for record in self.records)
        fired = (event.session for event in events if isinstance(event, WatchFired))
        notified = filter(None, (self.state.sessions.get(it).program for it in fired))
        latest = programs.get(name)
        has_just_started = any(record.event is latest for record in self.records)
        if latest and latest.state == "started" and has_just_started:
            yield Text("next.program.kill", {"name": name})
        affected = harmed or list(notified) or [name]
        yield Text("next.program.why", {"name": affected[-1]})
        if latest and latest.is_end:
            yield Text("next.program.start", {"name": name})
        elif latest and latest.state == "paused":
            yield Text("next.program.resume", {"name": name})
