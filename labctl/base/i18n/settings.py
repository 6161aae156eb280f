"""Finds the text that explains a key of zoo.cfg."""

from labctl.base.i18n.text import CATALOG, Text


def meaning_of(name: str) -> Text:
    """Return a key's meaning; most TLS keys mean the same for servers and clients."""
    key = f"set.{name}"
    return Text(key if key in CATALOG else key.replace("ssl.quorum.", "ssl."))
