"""Reads a configuration file in a lab's folder, which the user may have edited."""

from pathlib import Path

from labctl.base.i18n.decoding import decode_text
from labctl.base.system.inputs import read_limited
from node.config.properties import FILE_BYTES_MAX, decode_settings


def config_bytes(path: Path) -> bytes:
    """Return the file's content; LabError if it is too large to be a configuration."""
    return read_limited(path, FILE_BYTES_MAX, "lab.unreadable.cfg")


def config_text(path: Path) -> str:
    """Return the file's text as a server would decode it; "" if there is no file."""
    return readable_text(config_bytes(path)) if path.is_file() else ""


def readable_text(data: bytes) -> str:
    """Decode a file as a server would; one that it cannot read, as an editor would."""
    return decode_text(data) if is_utf16(data) else decode_settings(data)


def is_utf16(data: bytes) -> bool:
    """Return whether a settings file was saved as UTF-16, which no server reads."""
    return b"\0" in data
