"""SASL authentication between servers: DIGEST-MD5 in dedicated packets.

    magic (long), status (int: 0 go on, 1 done, -1 refused), token (buffer)

The connecting server sends the first packet, with an empty token.  If it begins with
anything else, it is treated as not logging in.  After ZooKeeper's SaslQuorumAuthServer
and SaslQuorumAuthLearner.
"""

import struct
from collections.abc import Mapping
from typing import NamedTuple

from node.sasl.digest_md5 import DigestClient, DigestServer, LoginRefused

DIGEST_URI = ("zookeeper-quorum", "zk-quorum-sasl-md5")
MAGIC = 0x5F2435013501EDCC
IN_PROGRESS, DONE, REFUSED = 0, 1, -1
TOKEN_MAX = 4096  # bytes
_PACKET_HEADER = struct.Struct(">qii")  # magic, status, length of the token


class PeerLoginSettings(NamedTuple):
    """The SASL settings and credentials for logins between servers."""

    users: Mapping[str, str]  # passwords of those that may call
    user: str  # who we are when we call
    password: str
    login_required: (
        bool  # quorum.auth.serverRequireSasl: reject peers that do not log in
    )
    sends_login: bool  # quorum.auth.learnerRequireSasl: prove who we are


class PeerLogin:
    """One side of a SASL login between servers, as a state machine without I/O.

    Once `done` is true, `rest` holds the bytes received after the login.
    """

    def __init__(self, mechanism: DigestServer | DigestClient) -> None:
        self.mechanism = mechanism
        self.rest = b""
        self.done = False

    def feed(self, data: bytes) -> bytes:
        """Process the peer's SASL bytes; return the bytes to send back.

        Raises LoginRefused.
        """
        self.rest += data
        reply_bytes = b""
        while not self.done:
            head = self.rest[: _PACKET_HEADER.size]
            if head[:8] != MAGIC.to_bytes(8)[: len(head)]:
                raise LoginRefused("no-login")
            if len(head) < _PACKET_HEADER.size:
                return reply_bytes
            _, status, length = _PACKET_HEADER.unpack(head)
            if length > TOKEN_MAX or status not in (IN_PROGRESS, DONE):
                raise LoginRefused("refused" if status == REFUSED else "malformed")
            packet_end = _PACKET_HEADER.size + max(length, 0)  # -1: no token
            if len(self.rest) < packet_end:
                return reply_bytes
            token, self.rest = (
                self.rest[_PACKET_HEADER.size : packet_end],
                self.rest[packet_end:],
            )
            reply_bytes += self._answer(token, done=status == DONE)
        return reply_bytes

    def _answer(self, token: bytes, *, done: bool) -> bytes:
        answer = self.mechanism.answer(token)
        if isinstance(self.mechanism, DigestServer):
            self.done = self.mechanism.user != ""
            return packet(DONE if self.done else IN_PROGRESS, answer)
        self.done = done
        if done and answer:
            raise LoginRefused("stranger", self.mechanism.user)
        return b"" if done else packet(IN_PROGRESS, answer)


def packet(status: int, token: bytes) -> bytes:
    """Encode one SASL packet."""
    return _PACKET_HEADER.pack(MAGIC, status, len(token)) + token
