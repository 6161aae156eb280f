"""The order of the messages that open a connection to the leader."""

from labctl.classroom.assignments.replication.term_checker import PropertyBroken

SYNC = "DIFF/TRUNC/SNAP"
_ORDER = (
    "FOLLOWERINFO",
    "LEADERINFO",
    "ACKEPOCH",
    SYNC,
    "NEWLEADER",
    "ACKLEADER",
    "UPTODATE",
)
# The other messages may be sent any number of times after these.
_ALLOWED_AFTER = {"PROPOSAL": SYNC, "COMMIT": SYNC, "ACK": "ACKLEADER"}
FROM_FOLLOWER = ("FOLLOWERINFO", "ACKEPOCH", "ACKLEADER")
_MESSAGES_BY_METHOD = {f"on_{name.lower()}": name for name in _ORDER if name != SYNC}
HANDSHAKE_METHODS = frozenset({"on_connect", *_MESSAGES_BY_METHOD})


class Handshake:
    """One end's view of one connection."""

    def __init__(self, peer: int) -> None:
        self._peer = peer
        self._count = 0  # of the messages in _ORDER that have passed

    @property
    def next_message(self) -> str:
        """The message whose turn it is; "" after the last."""
        return _ORDER[self._count] if self._count < len(_ORDER) else ""

    def has_passed(self, message: str) -> bool:
        """Return whether this message has been sent or received."""
        return _ORDER.index(message) < self._count

    def observe(self, method: str) -> None:
        """Note the message that a call delivers."""
        if message := _MESSAGES_BY_METHOD.get(method):
            self._count = max(self._count, _ORDER.index(message) + 1)

    def check_send(self, kind: str) -> None:
        """Note a message that this end sends; PropertyBroken if it is out of turn."""
        if kind in _ALLOWED_AFTER:
            self._check_after(_ALLOWED_AFTER[kind], kind)
            return
        message = kind if kind in _ORDER else SYNC
        if self.has_passed(message):
            raise PropertyBroken("message-repeated", message=message, peer=self._peer)
        if index := _ORDER.index(message):
            self._check_after(_ORDER[index - 1], kind)
        self._count += 1

    def _check_after(self, earlier: str, kind: str) -> None:
        if not self.has_passed(earlier):
            raise PropertyBroken(
                "message-early", message=kind, peer=self._peer, earlier=earlier
            )
