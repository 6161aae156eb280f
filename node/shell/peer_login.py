"""Sockets between servers that authenticate with SASL before they are used.

On an election connection the initiator sends its greeting first, then logs in.
"""

import asyncio
import socket
import ssl
from collections.abc import Callable
from typing import Any

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import PeerRefused
from node.events.login_events import PeerLoggedIn, PeerLoginRefused
from node.sasl.digest_md5 import DigestClient, DigestServer, LoginRefused
from node.sasl.peers import DIGEST_URI, REFUSED, PeerLogin, PeerLoginSettings, packet
from node.shell.secure import ProtocolFactory, Sockets, TlsListener, format_address
from node.wire.errors import ProtocolViolation
from node.wire.notification import unpack_greeting

LOGIN_TIMEOUT_S = 10.0  # from the connection to the end of the login
DETECTION_TIMEOUT_S = (
    0.5  # from a greeting to the start of a login, if that is optional
)


class SaslSockets(Sockets):
    """Listens and connects for one peer port, with a SASL login on each connection."""

    def __init__(
        self,
        base_sockets: Sockets,
        logins: PeerLoginSettings,
        port_of: str,
        publish: Callable[[Note], object],
    ) -> None:
        """Wrap `base_sockets`; `port_of` is election or quorum."""
        super().__init__(
            base_sockets.credentials,
            base_sockets.refused,
            accepts_plaintext=base_sockets.accepts_plaintext,
            connects_with_tls=base_sockets.connects_with_tls,
            admission=base_sockets.admission,
        )
        self.logins = logins
        self.sends_greeting = logins.sends_login and port_of == "election"
        self.port_of = port_of
        self.publish = publish

    async def listen(
        self, factory: ProtocolFactory, host: str | None, port: int
    ) -> asyncio.Server | TlsListener:
        """Listen for peers, which may log in, or must if the settings require it."""
        pending: set[_IncomingLogin] = set()
        server = await super().listen(
            lambda: _IncomingLogin(self, factory, pending), host, port
        )
        return _SaslListener(server, pending)

    async def connect(
        self,
        factory: ProtocolFactory,
        host: str,
        port: int,
        sock: socket.socket | None = None,
    ) -> Any:
        """Connect, log in and return the protocol; OSError if the login fails."""
        if not self.logins.sends_login:
            return await super().connect(factory, host, port, sock)
        outgoing_login = await super().connect(
            lambda: _OutgoingLogin(self), host, port, sock
        )
        try:
            async with asyncio.timeout(LOGIN_TIMEOUT_S):
                await outgoing_login.finished
        except TimeoutError:
            outgoing_login.transport.abort()
            raise LoginFailedError(0, "SASL: silent") from None
        except BaseException:
            outgoing_login.transport.abort()
            raise
        return outgoing_login.hand_over(factory)


class _SaslListener(TlsListener):
    """A listener that also aborts the logins in progress when it is closed."""

    def __init__(
        self, server: asyncio.Server | TlsListener, pending: "set[_IncomingLogin]"
    ) -> None:
        self.server = server
        self.pending = pending

    def close(self) -> None:
        """Stop listening and abort the logins in progress."""
        self.server.close()
        for caller in list(self.pending):
            caller.abort()


class LoginFailedError(OSError):
    """A peer rejected our SASL login, or failed to authenticate itself."""


class _LoginProtocol(asyncio.Protocol):
    """The protocol that owns a connection during the SASL login."""

    def __init__(self, sockets: SaslSockets, login: PeerLogin) -> None:
        self.sockets = sockets
        self.login = login
        self.transport: Any = None

    def connection_made(self, transport: Any) -> None:
        """Store the transport."""
        self.transport = transport

    def hand_over(self, factory: ProtocolFactory, buffered_bytes: bytes = b"") -> Any:
        """Hand the connection and any early data to the port's protocol."""
        protocol = factory()
        self.transport.set_protocol(protocol)
        protocol.connection_made(self.transport)
        if early_bytes := buffered_bytes + self.login.rest:
            protocol.data_received(early_bytes)
        return protocol

    def address(self) -> str:
        """Return the other side's address."""
        return format_address(self.transport.get_extra_info("peername"))


class _IncomingLogin(_LoginProtocol):
    """The accepting side of a peer's login."""

    def __init__(
        self,
        sockets: SaslSockets,
        factory: ProtocolFactory,
        pending: "set[_IncomingLogin]",
    ) -> None:
        import secrets

        self.digest_server = DigestServer(
            sockets.logins.users, secrets.token_urlsafe(30), DIGEST_URI
        )
        super().__init__(sockets, PeerLogin(self.digest_server))
        self.factory = factory
        self.has_greeted = not sockets.greeting
        self.greeting = b""
        self.login_started = False  # whether anything has followed the greeting
        self.pending = pending  # the logins in progress, including this one

    def connection_made(self, transport: Any) -> None:
        """Wait for the login, up to LOGIN_TIMEOUT_S."""
        super().connection_made(transport)
        self.pending.add(self)
        asyncio.get_running_loop().call_later(LOGIN_TIMEOUT_S, self._time_out)

    def _time_out(self) -> None:
        if self in self.pending:
            self._report("", "silent")
            self.abort()

    def abort(self) -> None:
        """Abort the connection, unless the login has finished."""
        if self in self.pending:
            self.pending.remove(self)
            self.transport.abort()

    def eof_received(self) -> None:
        """Hand over a peer that greets and disconnects, so the port can call back."""
        if self.greeting and self.has_greeted:
            self._admit_without_login()

    def _admit_without_login(self) -> None:
        """Hand over a peer that has greeted but has not begun to log in."""
        if self in self.pending and not (
            self.login_started or self.sockets.logins.login_required
        ):
            self.pending.remove(self)
            self.hand_over(self.factory, self.greeting)

    def connection_lost(self, exc: Exception | None) -> None:
        """Remove this login from the pending ones."""
        self.pending.discard(self)

    def data_received(self, data: bytes) -> None:
        """Advance the login; if it is optional, hand over a peer that skips it."""
        if not self.has_greeted:
            data = self._read_greeting(data)
            if not data:
                return
        self.login_started = True
        try:
            answer = self.login.feed(data)
        except LoginRefused as refused:
            self._refuse(refused)
            return
        self.transport.write(answer)
        if self.login.done:
            self.pending.discard(self)
            port_of = self.sockets.port_of
            user = self.digest_server.user
            event = PeerLoggedIn(port_of, self.address(), user)
            self.sockets.publish(note(event, EXTERNAL_CAUSE))
            self.hand_over(self.factory, self.greeting)

    def _read_greeting(self, data: bytes) -> bytes:
        """Buffer the election greeting; return the bytes that follow it."""
        self.greeting += data
        try:
            greeting_and_end = unpack_greeting(self.greeting)
        except ProtocolViolation as violation:
            why = f"protocol: {violation}"
            event = PeerRefused(self.sockets.port_of, -1, self.address(), why)
            self.sockets.publish(note(event, EXTERNAL_CAUSE))
            self.abort()
            return b""
        if greeting_and_end is None:
            return b""
        self.has_greeted = True
        # A server without SASL that calls us back may have nothing more to say until it
        # gets our vote.
        asyncio.get_running_loop().call_later(
            DETECTION_TIMEOUT_S, self._admit_without_login
        )
        rest = self.greeting[greeting_and_end[1] :]
        self.greeting = self.greeting[: greeting_and_end[1]]
        return rest

    def _refuse(self, refused: LoginRefused) -> None:
        self.pending.discard(self)
        required = self.sockets.logins.login_required
        tried_login = refused.why != "no-login"
        if required or tried_login:
            self._report(refused.user, refused.why)
        if tried_login:
            self.transport.write(packet(REFUSED, b""))
        if required:
            self.transport.close()
        else:
            self.hand_over(self.factory, self.greeting)

    def _report(self, user: str, why: str) -> None:
        event = PeerLoginRefused(self.sockets.port_of, self.address(), user, why)
        self.sockets.publish(note(event, EXTERNAL_CAUSE))


class _OutgoingLogin(_LoginProtocol):
    """The connecting side of a peer's login."""

    def __init__(self, sockets: SaslSockets) -> None:
        import secrets

        logins = sockets.logins
        nonce = secrets.token_urlsafe(30)
        side = DigestClient(logins.user, logins.password, nonce, DIGEST_URI)
        super().__init__(sockets, PeerLogin(side))
        self.finished = asyncio.get_running_loop().create_future()

    def connection_made(self, transport: Any) -> None:
        """Send our greeting and request a challenge."""
        super().connection_made(transport)
        transport.write(self.sockets.greeting + packet(0, b""))

    def data_received(self, data: bytes) -> None:
        """Advance the SASL login with the received bytes."""
        if self.finished.done():
            self.login.rest += data
            return
        try:
            self.transport.write(self.login.feed(data))
        except LoginRefused as refused:
            self._fail(refused.why)
        if self.login.done:
            self.finished.set_result(None)

    def connection_lost(self, exc: Exception | None) -> None:
        """Fail the login: the peer closed the connection."""
        if isinstance(exc, ssl.SSLError) and not self.finished.done():
            self.finished.set_exception(exc)
        self._fail("closed")

    def _fail(self, why: str) -> None:
        if not self.finished.done():
            self.finished.set_exception(LoginFailedError(0, f"SASL: {why}"))
