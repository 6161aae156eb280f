"""Says what a recording lacks of a clients' story."""

from collections.abc import Iterator

from labctl.base.i18n.text import Text
from labctl.core.events.gaps import blind_servers
from labctl.core.narration.client_timeline import Subject
from labctl.core.narration.timeline import Timeline
from node.events.client_events import BY_NOBODY, ClientUnrecorded
from node.events.events import SessionOpened


def omissions(timeline: Timeline, subject: Subject) -> Iterator[Text]:
    """Yield what the recording lacks of a story."""
    gaps: dict[str, None] = {}
    is_summed_up = False
    for record in timeline.recording.records:
        event = record.event
        if subject.sessions and getattr(event, "session", 0) not in subject.sessions:
            continue
        if isinstance(event, ClientUnrecorded):
            gaps[timeline.owners.name_of(event.session)] = None
        elif isinstance(event, SessionOpened):
            is_summed_up |= event.recorded_by == BY_NOBODY
    if gaps:
        yield Text("story.gap", {"names": tuple(gaps)})
    if is_summed_up:
        yield Text("story.summed-up")
    yield from blind_servers(timeline.recording.records)
