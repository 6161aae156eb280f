"""Parse durations: `800ms`, `8s`, `2m`, or signed clock offsets such as `-5m`."""

import re

from labctl.base.errors import USAGE, LabError

_MS_BY_UNIT = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000}
_DURATION_MAX_MS = 24 * 3_600_000


def parse_duration_ms(text: str | None, *, signed: bool = False) -> int:
    """Parse a duration into milliseconds; an empty one is 0."""
    if not text:
        return 0
    match = re.fullmatch(r"([+-]?)(\d+(?:\.\d+)?)(ms|s|m|h)", text.strip())
    if match and (signed or not match[1]):
        ms = round(float(match[2]) * _MS_BY_UNIT[match[3]])
        if 1 <= ms <= _DURATION_MAX_MS:
            return -ms if match[1] == "-" else ms
    raise duration_error(text, "+30s, -5m" if signed else "800ms, 8s, 2m")


def duration_error(text: str, example: str) -> LabError:
    """Return the error for an invalid duration."""
    return LabError.of("span.unknown", USAGE, "span.hint", words=text, example=example)


def parse_seconds(duration: str) -> float:
    """Parse a duration that may be zero into seconds."""
    if re.fullmatch(r"0+(ms|s|m|h)", duration):
        return 0.0
    return parse_duration_ms(duration) / 1000
