"""The result of `labctl why` on clients, on one client, or on a znode."""

import re
from dataclasses import dataclass
from functools import cached_property

from labctl.base.console.console import Console
from labctl.base.console.results import Json, Result
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import Text
from labctl.cli.reports.why import document
from labctl.core.events.lab_events import OutputUnrecorded
from labctl.core.events.session_owners import Owners
from labctl.core.narration.client_timeline import Subject, steps, story_of
from labctl.core.narration.harms.harm import Harm
from labctl.core.narration.omissions import omissions
from labctl.core.narration.story_rows import Beat, story_line
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.why import Reason
from node.zxid import show

_LINES_SHOWN = 50  # the latest, without -v
_STORY_TARGET = re.compile(r"clients|client:\w+|0x[0-9a-f]{13,}|(owner:)?/.*")


def asks_for_story(target: str) -> bool:
    """Return whether an argument of `why` names clients or a znode, by its form."""
    return bool(_STORY_TARGET.fullmatch(target))


def clients_named(target: str, owners: Owners) -> Subject:
    """Return the clients with these short names or session ids, as in `A,B`.

    If one of them is unknown, the subject is empty.
    """
    names = {name.removeprefix("client:") for name in target.split(",")}
    known = {*owners.programs, *owners.names.values(), *map(show, owners.names)}
    if not names <= known:
        return Subject()
    own_sessions = frozenset(
        session
        for session, own_name in owners.names.items()
        if own_name in names or show(session) in names
    )
    return Subject(own_sessions, programs=frozenset(names & owners.programs))


def client_story(timeline: Timeline, target: str) -> "ClientStory":
    """Return the story of `clients`, a client or a path; LabError if there is none."""
    subject, heading = Subject(), Text("story.head.clients")
    missing = Text("story.no-clients"), Text("story.no-clients.hint")
    if (path := target.removeprefix("owner:")).startswith("/"):
        subject, heading = Subject(path=path), Text("story.head.path", {"path": path})
        missing = Text("story.no-path", {"target": path}), Text("story.hint")
    elif target != "clients":
        missing = Text("story.no-client", {"target": target}), Text("story.hint")
        subject = clients_named(target, timeline.owners)
        if subject == Subject():
            raise LabError(*missing, NO_MATCH)
        names = {*subject.programs, *map(timeline.owners.name_of, subject.sessions)}
        if len(names) == 1:
            heading = Text("story.head.client", {"name": names.pop()})
    story = ClientStory(timeline, subject, heading, *story_of(timeline, subject))
    if not (story.beats or story.omissions):
        raise LabError(*missing, NO_MATCH)
    return story


def _line_count(beat: Beat) -> int:
    event = beat.record.event
    return event.lines if isinstance(event, OutputUnrecorded) else 1


@dataclass
class ClientStory(Result):
    """What clients asked, what they were answered, and what they were told."""

    timeline: Timeline
    subject: Subject
    heading: Text
    beats: list[Beat]
    harms: list[Harm]

    @cached_property
    def omissions(self) -> list[Text]:
        """What the recording lacks."""
        return list(omissions(self.timeline, self.subject))

    def show(self, console: Console) -> None:
        """Print the latest lines, and what they lead to."""
        console.heading(self.heading)
        console.gap()
        shown = self.beats if console.is_verbose else self.beats[-_LINES_SHOWN:]
        if earlier := self.beats[: len(self.beats) - len(shown)]:
            count = sum(map(_line_count, earlier))
            console.note(Text("story.earlier", {"count": count}))
        chain = list(steps(self.timeline, shown))
        if self.beats:
            console.origin_ms = self.beats[0].record.at_ms
        lab_size = len(self.timeline.at(0).peers)
        console.fit_rows(lab_size, (step.line.client for step in chain))
        for step in chain:
            if console.summarizes:
                console.narrate_client(story_line(step.line))
            else:
                console.narrate(step.line, tag=f"e{step.number}")
        console.gap()
        for harm in self.harms:
            console.warning(harm.text)
        for omission in self.omissions:
            console.note(omission)

    def document(self, console: Console) -> Json:
        """Return the whole story as the chain of one answer."""
        chain = tuple(steps(self.timeline, self.beats))
        reason = Reason(
            sid=None,
            number=chain[-1].number if chain else 0,
            state=self.heading,
            chain=chain,
            failures=(*(harm.text for harm in self.harms), *self.omissions),
        )
        answer = document(reason, console.lang, console.lab)
        return {"run": self.timeline.recording.name, "answers": [answer]}
