"""How a client's request has ended."""

import re
from typing import NamedTuple

_OK, _UNKNOWN = "ok", "unknown"
_SUCCESS = re.compile(r"OK|ok(?: (0x[0-9a-f]+))?")


class Outcome(NamedTuple):
    """A success, an error, or no reply. Events store it as its `str`."""

    name: str  # ok | unknown | an error, such as NO_NODE
    zxid: int = 0  # in the reply to a request that succeeded

    @classmethod
    def ok(cls, zxid: int) -> "Outcome":
        """Return a success."""
        return cls(_OK, zxid)

    @classmethod
    def parse(cls, text: str) -> "Outcome":
        """Read the stored form; the events of faults spell a success OK."""
        if success := _SUCCESS.fullmatch(text):
            return cls(_OK, int(success[1] or "0", 16))
        return cls(text)

    @property
    def is_ok(self) -> bool:
        """Whether the request succeeded."""
        return self.name == _OK

    @property
    def is_unknown(self) -> bool:
        """Whether the client got no reply."""
        return self.name == _UNKNOWN

    @property
    def error(self) -> str:
        """The error that the server answered with; "" if there is none."""
        return "" if self.is_ok or self.is_unknown else self.name

    def __str__(self) -> str:
        return f"{_OK} {self.zxid:#x}" if self.is_ok else self.name


NO_REPLY = Outcome(_UNKNOWN)
