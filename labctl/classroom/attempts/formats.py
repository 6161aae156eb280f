"""Works out which format a submission must declare, from what it contains.

A grader refuses a format above its own, and tells the teacher to update. Without that,
it would call an unknown event invalid, and silently drop an unknown field.

`formats.txt` lists what the released formats can hold. Anything else needs the next
number, so a new event or field raises the format by itself. A submission that uses
nothing new keeps a low number, and an earlier release can grade it.
"""

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from labctl.classroom.exercises.origin import Origin
from labctl.classroom.journal import KNOWN_EVENTS, CodeChecked, CommandGiven
from labctl.events.lab_events import is_outside
from labctl.system import revision
from node.events import EVENTS, Record, SyncPlanned

_PARTNERS = "Partners"
_COPY = "ExerciseCopy"  # an older grader would not notice that its own file differs
# Only the picture needs these fields, so an older grader may drop them.
_DRAWN_ONLY = {
    "TxnsProposed.changes",
    "ClientDid.session",
    "ClientDid.children",
    "SyncPlanned.gaps",
}


def _is_command(event: object) -> bool:
    """Graders up to format 7 rerun a command with the first release's behaviour."""
    return isinstance(event, CommandGiven)


def _is_sync_for_promotion(event: object) -> bool:
    return isinstance(event, SyncPlanned) and event.because == "promoted"


def _is_latest_check(event: object) -> bool:
    return isinstance(event, CodeChecked) and event.revision == revision.LATEST


# New meanings of old fields, which no list of fields can notice.
_MEANINGS: dict[str, Callable[[object], bool]] = {
    "OutsideAction": is_outside,
    "SyncForPromotion": _is_sync_for_promotion,
    "UnmarkedCommand": _is_command,
    f"Revision{revision.LATEST}Marker": _is_latest_check,
}


def _read_released() -> dict[str, int]:
    """Return the first format of each name, such as `NodeEnded` and `NodeEnded.how`."""
    released: dict[str, int] = {}
    for line in Path(__file__).with_name("formats.txt").read_text("utf-8").splitlines():
        if not line.startswith("#"):
            number, kind, *fields = line.split()
            for name in _names(kind, fields):
                released.setdefault(name, int(number))
    return released


def _names(kind: str, fields: Iterable[str]) -> list[str]:
    return [kind, *(f"{kind}.{field}" for field in fields)]


_RELEASED = _read_released()
LAST_RELEASED = max(_RELEASED.values())


def _format_of_names(names: Iterable[str]) -> int:
    return max(_RELEASED.get(name, LAST_RELEASED + 1) for name in names)


def _known_names() -> Iterator[str]:
    yield from (_PARTNERS, _COPY, *_MEANINGS)
    for kind in (Origin, *EVENTS.values(), *KNOWN_EVENTS.values()):
        yield from _names(kind.__name__, kind._fields)


FORMAT = _format_of_names(_known_names())  # the highest that this version can read


def format_of(
    origin: Origin, records: Iterable[Record], *, has_partners: bool, has_copy: bool
) -> int:
    """Return the lowest format whose graders read this content correctly."""
    items = [origin, *(record.event for record in records)]
    names = {name for item in items for name in _used_names(item)} - _DRAWN_ONLY
    if has_partners:
        names.add(_PARTNERS)
    if has_copy:
        names.add(_COPY)
    return _format_of_names(names)


def stored_origin(origin: Origin) -> dict[str, Any]:
    """Return the origin for the header, without the newer fields that it does not use.

    A grader refuses an origin with a field that it does not know.
    """
    used = _used_fields(origin)
    return {
        field: value
        for field, value in origin._asdict().items()
        if field in used or _RELEASED.get(f"Origin.{field}") == _RELEASED["Origin"]
    }


def _used_names(item: Any) -> Iterator[str]:
    yield from _names(type(item).__name__, _used_fields(item))
    yield from (name for name, applies in _MEANINGS.items() if applies(item))


def _used_fields(item: Any) -> list[str]:
    """Return the fields that say more than their defaults."""
    defaults = item._field_defaults
    return [
        field
        for field, value in item._asdict().items()
        if field not in defaults or value != defaults[field]
    ]
