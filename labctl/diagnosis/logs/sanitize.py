"""Sanitize untrusted text, so that it cannot control the terminal or show a secret."""

import re

from node.config.config_keys import MASK_TEXT, hide_secret

_COLOUR_PATTERN = re.compile(r"\x1b\[[0-9;]*m")
# Nor may it reverse the direction of the text.
_CONTROL_CHAR_PATTERN = re.compile(
    r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u200e\u200f\u202a-\u202e\u2066-\u2069]"
)
_SECRET_WORDS = ("pasw", "passw", "secret", "ssl.", "superdigest")
# Forms that a log has and a zoo.cfg does not, each up to where the value begins.
_LOGGED_SECRET = re.compile(
    r'(?i:password|secret|superDigest)[\w.-]{0,40}(?:\s*=|\\u003d|\\?"\s*:)'
    r"|(?<![\w./-])[\w.]{1,80}(?:[._]password|[._]secret|Password|Secret)"
    r"(?:: | set to )"
)


def clean(text: str) -> str:
    """Return the text without terminal control characters."""
    text = text.rstrip("\r\n")
    if text.isprintable():  # most lines; no control character is
        return text
    return _CONTROL_CHAR_PATTERN.sub("\ufffd", _COLOUR_PATTERN.sub("", text))


def may_hold_secret(text: str) -> bool:
    """Return whether `mask_secret` might change the text; this is much quicker."""
    lowercase = text.lower()
    return any(map(lowercase.__contains__, _SECRET_WORDS))


def mask_secret(text: str) -> str:
    """Cut a line off where a secret begins, since its end cannot be known."""
    if match := _LOGGED_SECRET.search(text):
        text = text[: match.end()] + MASK_TEXT
    return hide_secret(text)
