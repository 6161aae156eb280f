"""A digest of a command's events, which shows whether a replay went the same way.

Scripts store these digests, so a later release must compute the same ones. The digest
therefore leaves out what may change while the run does not: source lines, and fields
with a default. A field added to a released event has a default in any case, or older
recordings could not be read.
"""

from collections.abc import Iterable
from hashlib import sha256

from labctl.core.events.lab_events import (
    LAB_EVENTS,
    ConfigEdited,
    ConfigsCompared,
    QuorumRuleChanged,
)
from node.events.events import EVENTS

_DIGEST_LENGTH = 16
# They are not steps of the run.
_DESCRIPTIVE_EVENTS = {
    kind.__name__.encode()
    for kind in (QuorumRuleChanged, ConfigEdited, ConfigsCompared)
}
# Events that were released with defaults, and how many of their fields that covers.
_RELEASED_FIELD_COUNTS = {"Audited": 8}


def _first_added_fields() -> dict[bytes, bytes]:
    """Return, by event name, the JSON at which the fields with a default begin."""
    markers = {}
    for name, kind in {**EVENTS, **LAB_EVENTS}.items():
        required_count = len(kind._fields) - len(kind._field_defaults)
        added_fields = kind._fields[_RELEASED_FIELD_COUNTS.get(name, required_count) :]
        if added_fields:
            markers[name.encode()] = f',"{added_fields[0]}":'.encode()
    return markers


_FIRST_ADDED_FIELDS = _first_added_fields()


def digest_of(lines: Iterable[bytes]) -> str:
    """Return the digest of these lines of event logs."""
    return sha256(b"".join(map(_stable_part, lines))).hexdigest()[:_DIGEST_LENGTH]


def _stable_part(line: bytes) -> bytes:
    """Cut a line of `events.encode`; parsing its JSON would slow every command."""
    envelope, _, rest = line.partition(b'"src":"')
    _source, _, event = rest.partition(b'",')
    name, _, _fields = event.removeprefix(b'"event":"').partition(b'"')
    if name in _DESCRIPTIVE_EVENTS:
        return b""
    if marker := _FIRST_ADDED_FIELDS.get(name):
        required_part, _, _added = event.partition(marker)
        return envelope + required_part + b"}\n"
    return envelope + event
