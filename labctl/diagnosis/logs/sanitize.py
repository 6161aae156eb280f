"""Sanitize untrusted text, so that it cannot control the terminal."""

import re

_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
# Nor may it reverse the direction of the text.
_CONTROL = re.compile(
    r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u200e\u200f\u202a-\u202e\u2066-\u2069]"
)


def clean(text: str) -> str:
    """Return the text without terminal control characters."""
    text = text.rstrip("\r\n")
    if text.isprintable():  # most lines; no control character is
        return text
    return _CONTROL.sub("\ufffd", _COLOUR.sub("", text))
