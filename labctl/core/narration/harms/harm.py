"""One warning about a client."""

from typing import NamedTuple

from labctl.base.i18n.text import Text


class Harm(NamedTuple):
    """Something that has gone wrong for a client, at a znode."""

    client: str  # its short name
    path: str
    text: Text

    @classmethod
    def of(cls, key: str, client: str, path: str, **params: object) -> "Harm":
        """Return a harm whose message may name its client and its znode."""
        return cls(client, path, Text(key, {"name": client, "path": path, **params}))
