"""How an event is narrated: its detail level, a description and a reason.

Both texts may use the event's fields and any extra parameters. A key may name a field
too: `SessionRefused.{why}` picks the text for that reason.
"""

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from labctl.base.console.line import PROTOCOL, STORY
from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState

Wording = str | Text  # a key, or a text that has its params already


class Narration(NamedTuple):
    """An event's description and reason, as templates for its fields."""

    level: str
    what: Wording
    why: Wording | None
    params: Mapping[str, object] = {}
    below: tuple[str, ...] = ()  # lines that need no translation: a message's bytes
    turning: bool = False  # a turning point, which even `brief` shows
    routine: bool = False  # the summary gives this step no row


class StatefulNarrator(NamedTuple):
    """A narrator that needs the state before the event, and the node's id."""

    narrate: Callable[[ClusterState, int, Any], Narration]


# For each type of event: a fixed narration, or a pure function of the event.
Narrators = dict[type, Narration | Callable[[Any], Narration] | StatefulNarrator]


def turning(
    what: Wording, why: Wording | None = None, /, **params: object
) -> Narration:
    """Create a narration for a key event, shown at every level, even `brief`."""
    return Narration(STORY, what, why, params, turning=True)


def story(what: Wording, why: Wording | None = None, /, **params: object) -> Narration:
    """Create a narration that is shown at the verbosity level `story` and above."""
    return Narration(STORY, what, why, params)


def routine(what: Wording, why: Wording, /, **params: object) -> Narration:
    """Narrate a usual step that changes no state; the summary leaves such steps out."""
    return Narration(STORY, what, why, params, routine=True)


def detail(what: Wording, why: Wording | None = None, /, **params: object) -> Narration:
    """Narrate an event only at the levels `protocol` and `wire`."""
    return Narration(PROTOCOL, what, why, params)
