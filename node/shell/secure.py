"""Sockets with TLS: the handshake completes before the port gets the connection.

A port that accepts both TLS and plaintext peeks at a connection's first byte: a TLS
handshake begins with 0x16.  After ZooKeeper's X509Util, UnifiedServerSocket and
DualModeSslHandler.
"""

import asyncio
import os
import socket
import ssl
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from node.config.config import ConfigError
from node.shell.descriptors import AdmissionControl, listen
from node.shell.failures import HandshakeError, WrongHostError, handshake_failure_reason
from node.shell.tls_alerts import AlertingSSLObject, send_alert_on_failure
from node.system.ports import listening_socket
from node.tls.jks import KeyStoreError, PasswordError
from node.tls.names import Certificate, matches_host
from node.tls.settings import NEED, NONE, PROTOCOLS, TlsSettings
from node.tls.stores import KeyStoreFile, Pem, read_store

HANDSHAKE_TIMEOUT_S = 10.0  # from the first byte to the last of a handshake
HANDSHAKES_MAX = 1000  # at once; further connections are closed
ACCEPT_RETRY_S = 1.0
_TLS_HANDSHAKE_BYTE = b"\x16"

ProtocolFactory = Callable[[], Any]  # makes the protocol that gets the connection
RefusedCallback = Callable[[str, str], None]  # gets the peer's address and the reason


class Credentials:
    """The TLS contexts of one kind of port, built from its key and trust stores.

    If `auto_reload` is set, files that have changed are read again before the next
    connection; while they cannot be read (half-written) the old ones stay.
    """

    def __init__(self, settings: TlsSettings) -> None:
        """Read the stores; ConfigError names the line of one that cannot be read."""
        self.settings = settings
        self._loaded_file_versions = self._file_versions()
        self._server_context, self._client_context = self.new_contexts()

    def server(self) -> ssl.SSLContext:
        """Return the context for incoming connections."""
        self._reload_if_changed()
        return self._server_context

    def client(self) -> ssl.SSLContext:
        """Return the context for outgoing connections."""
        self._reload_if_changed()
        return self._client_context

    def _reload_if_changed(self) -> None:
        if (
            self.settings.auto_reload
            and (file_versions := self._file_versions()) != self._loaded_file_versions
        ):
            with suppress(ConfigError):  # the next caller tries again
                self._server_context, self._client_context = self.new_contexts()
                self._loaded_file_versions = file_versions

    def _file_versions(self) -> tuple[tuple[int, int], ...]:
        return tuple(
            _mtime_and_size(store.path)
            for store in (self.settings.key_store, self.settings.trust_store)
        )

    def new_contexts(self) -> tuple[ssl.SSLContext, ssl.SSLContext]:
        """Read the stores; return a server context and a client context."""
        settings = self.settings
        key_store = self._read(settings.key_store, settings.key_locations[0])
        trust_store = self._read(settings.trust_store, settings.key_locations[1])
        if not key_store.identity:
            raise ConfigError(
                f"{settings.key_locations[0]}: the key store holds no key"
            )
        if not trust_store.trusted:
            raise ConfigError(
                f"{settings.key_locations[1]}: nobody is in the trust store"
            )
        server = self._new_context(ssl.PROTOCOL_TLS_SERVER, key_store, trust_store)
        verify_mode = (
            ssl.CERT_REQUIRED if settings.client_auth == NEED else ssl.CERT_OPTIONAL
        )
        server.verify_mode = (
            ssl.CERT_NONE if settings.client_auth == NONE else verify_mode
        )
        return server, self._new_context(
            ssl.PROTOCOL_TLS_CLIENT, key_store, trust_store
        )

    def _read(self, store: KeyStoreFile, location: str) -> Pem:
        try:
            return read_store(store)
        except PasswordError:
            raise ConfigError(store.password_error) from None
        except (OSError, KeyStoreError) as error:
            why = error.strerror if isinstance(error, OSError) else str(error)
            raise ConfigError(f"{location}: {store.path}: {why}") from None

    def _new_context(
        self, side: int, key_store: Pem, trust_store: Pem
    ) -> ssl.SSLContext:
        context = ssl.SSLContext(side)
        context.check_hostname = False  # `matches_host` does it, as ZooKeeper does
        context.verify_mode = ssl.CERT_REQUIRED
        # As in Java, every certificate in the trust store is an anchor, not only roots.
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        context.sslobject_class = AlertingSSLObject
        versions = [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3]
        allowed = [
            version
            for name, version in zip(PROTOCOLS, versions, strict=True)
            if name in self.settings.protocols
        ]
        context.minimum_version = allowed[0]
        context.maximum_version = allowed[-1]
        location = self.settings.key_locations
        try:
            with _temp_file_with(key_store.identity) as path:
                context.load_cert_chain(path, password=key_store.password)
        except (ssl.SSLError, OSError) as error:
            why = getattr(error, "reason", None)
            if not why and b"ENCRYPTED" in key_store.identity:
                raise ConfigError(self.settings.key_store.password_error) from None
            why = why or "the file must hold a private key and its certificate"
            raise ConfigError(f"{location[0]}: the key cannot be used: {why}") from None
        try:
            context.load_verify_locations(cadata=trust_store.trusted)
        except ssl.SSLError as error:
            raise ConfigError(
                f"{location[1]}: no certificate: {error.reason}"
            ) from None
        return context


def credentials_of(settings: TlsSettings | None) -> Credentials | None:
    """Return the TLS contexts for these settings; None if TLS is off."""
    return None if settings is None else Credentials(settings)


def _mtime_and_size(path: str) -> tuple[int, int]:
    try:
        status = Path(path).stat()
    except OSError:
        return 0, 0
    return status.st_mtime_ns, status.st_size


@contextmanager
def _temp_file_with(content: bytes) -> Iterator[str]:
    """Yield the path of a temporary file with this content; in memory on Linux.

    Python's ssl takes a private key from a file only.
    """
    if not hasattr(os, "memfd_create"):
        from tempfile import mkstemp

        number, path = mkstemp()  # readable by us alone
        try:
            with os.fdopen(number, "wb") as file:
                file.write(content)
            yield path
        finally:
            Path(path).unlink()
        return
    number = os.memfd_create("identity")
    try:
        os.write(number, content)
        yield f"/proc/self/fd/{number}"
    finally:
        os.close(number)


class Sockets:
    """Listens and connects for one kind of port: with TLS, without, or both."""

    sends_greeting = False  # whether `connect` itself sends our greeting
    greeting = b""  # how we introduce ourselves on an election connection

    def __init__(
        self,
        credentials: Credentials | None,
        refused: RefusedCallback,
        *,
        accepts_plaintext: bool = False,
        connects_with_tls: bool = True,
        admission: AdmissionControl | None = None,
    ) -> None:
        """Configure the sockets; without `credentials`, TLS is off."""
        self.credentials = credentials
        self.refused = refused
        self.accepts_plaintext = accepts_plaintext
        self.connects_with_tls = connects_with_tls
        self.admission = admission or AdmissionControl()

    async def listen(
        self, factory: ProtocolFactory, host: str | None, port: int
    ) -> "asyncio.Server | TlsListener":
        """Listen; OSError if the port cannot be bound."""
        loop = asyncio.get_running_loop()
        if self.credentials is None:
            return await listen(factory, self.admission, host=host, port=port)
        addresses = await loop.getaddrinfo(
            host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
        )
        with ExitStack() as cleanup_on_failure:
            listening = [
                cleanup_on_failure.enter_context(listening_socket(family, address))
                for family, *_, address in dict.fromkeys(addresses)
            ]
            cleanup_on_failure.pop_all()
        return TlsListener(self, factory, listening)

    async def serve_on_socket(
        self, factory: ProtocolFactory, sock: socket.socket
    ) -> "asyncio.Server | TlsListener":
        """Accept connections on a socket that is already listening."""
        if self.credentials is None:
            return await listen(factory, self.admission, sock=sock)
        return TlsListener(self, factory, [sock])

    async def connect(
        self,
        factory: ProtocolFactory,
        host: str,
        port: int,
        sock: socket.socket | None = None,
    ) -> Any:
        """Connect and return the protocol; OSError if that is not possible.

        If `sock` is given, it is already connected and only the handshake is done.
        """
        loop = asyncio.get_running_loop()
        location: dict[str, Any] = (
            {"sock": sock} if sock else {"host": host, "port": port}
        )
        if self.credentials is None or not self.connects_with_tls:
            return (await loop.create_connection(factory, **location))[1]
        paused = PausedProtocol()
        try:
            async with send_alert_on_failure():
                transport, _ = await loop.create_connection(
                    lambda: paused,
                    ssl=self.credentials.client(),
                    server_hostname=host,
                    ssl_handshake_timeout=HANDSHAKE_TIMEOUT_S,
                    **location,
                )
            if self.credentials.settings.checks_servers:
                await self._check_host(transport, paused.address, host)
            return paused.hand_over(transport, factory)
        except (ConnectionResetError, ConnectionAbortedError, WrongHostError) as error:
            raise HandshakeError(handshake_failure_reason(error)) from error

    async def _check_host(
        self, transport: Any, address: str, *known_names: str
    ) -> None:
        """Raise WrongHostError unless the peer's certificate names its host."""
        assert self.credentials is not None
        certificate: Certificate = transport.get_extra_info("peercert") or {}
        if matches_host(certificate, [*known_names, address]):
            return
        names = []
        try:
            if self.credentials.settings.reverse_lookup:
                names = await _reverse_lookup(address)
        except asyncio.CancelledError:
            transport.abort()
            raise
        if not matches_host(certificate, names):
            transport.abort()
            raise WrongHostError(address)

    async def admit(self, sock: socket.socket, factory: ProtocolFactory) -> None:
        """Accept a connection; OSError or TimeoutError if the handshake fails."""
        assert self.credentials is not None
        settings = self.credentials.settings
        loop = asyncio.get_running_loop()
        if self.accepts_plaintext:
            async with asyncio.timeout(settings.detection_ms / 1000):
                first = await _first_byte(sock)
            if first != _TLS_HANDSHAKE_BYTE:
                await loop.connect_accepted_socket(factory, sock)
                return
        paused = PausedProtocol()
        async with send_alert_on_failure():
            transport, _ = await loop.connect_accepted_socket(
                lambda: paused,
                sock,
                ssl=self.credentials.server(),
                ssl_handshake_timeout=HANDSHAKE_TIMEOUT_S,
            )
        if settings.checks_clients and transport.get_extra_info("peercert"):
            await self._check_host(transport, paused.address)
        paused.hand_over(transport, factory)


async def _reverse_lookup(address: str) -> list[str]:
    """Return the host name of an address, if DNS has one."""
    try:
        name, _ = await asyncio.get_running_loop().getnameinfo((address, 0))
    except OSError:
        return []
    return [name]


class TlsListener:
    """A listener that completes the TLS handshake before handing connections over."""

    def __init__(
        self, sockets: Sockets, factory: ProtocolFactory, listening: list[socket.socket]
    ) -> None:
        """Accept connections on these listening sockets."""
        self.sockets = sockets
        self.factory = factory
        self.listening = listening
        self.handshakes: dict[asyncio.Task[None], socket.socket] = {}
        for sock in self.listening:
            self._start_accepting(sock)

    def close(self) -> None:
        """Stop listening, and drop the handshakes in progress."""
        for task in self.handshakes:
            task.cancel()
        while self.listening:
            sock = self.listening.pop()
            # Windows' select() fails if the loop still waits for a closed socket.
            asyncio.get_running_loop().remove_reader(sock)
            sock.close()

    def _start_accepting(self, listening: socket.socket) -> None:
        if listening in self.listening:
            asyncio.get_running_loop().add_reader(listening, self._accept, listening)

    def _accept(self, listening: socket.socket) -> None:
        """Accept in a callback: a cancelled `sock_accept` can drop an open socket."""
        loop = asyncio.get_running_loop()
        try:
            sock, address = listening.accept()
        except (BlockingIOError, ConnectionAbortedError):  # the caller has gone
            return
        except OSError:  # too many open files: as asyncio, try again soon
            loop.remove_reader(listening)
            loop.call_later(ACCEPT_RETRY_S, self._start_accepting, listening)
            return
        if not self.sockets.admission.admits(sock.fileno()):
            sock.close()
        elif len(self.handshakes) >= HANDSHAKES_MAX:
            sock.close()
            self.sockets.refused(format_address(address), "too many handshakes")
        else:
            sock.settimeout(0)  # as the loop wants it
            task = loop.create_task(self._admit(sock, format_address(address)))
            self.handshakes[task] = sock
            task.add_done_callback(self._end_handshake)

    async def _admit(self, sock: socket.socket, address: str) -> None:
        try:
            await self.sockets.admit(sock, self.factory)
        except (OSError, TimeoutError) as error:
            sock.close()
            self.sockets.refused(address, handshake_failure_reason(error))

    def _end_handshake(self, task: asyncio.Task[None]) -> None:
        sock = self.handshakes.pop(task)
        if task.cancelled():  # perhaps before its first line ran
            sock.close()


class PausedProtocol(asyncio.Protocol):
    """Holds a TLS connection, unread, until the peer's host name is verified.

    A server with a lower id greets and disconnects at once; its greeting must not be
    lost meanwhile.
    """

    def __init__(self) -> None:
        self.address = ""  # the peer's
        self.error: OSError | None = None  # why the connection has ended

    def connection_made(self, transport: Any) -> None:
        """Pause reading, so that incoming data stays in the transport."""
        self.address = (transport.get_extra_info("peername") or ("",))[0]
        transport.pause_reading()

    def connection_lost(self, exc: Exception | None) -> None:
        """Record the error for `hand_over` to raise."""
        self.error = exc if isinstance(exc, OSError) else ConnectionResetError()

    def hand_over(self, transport: Any, factory: ProtocolFactory) -> Any:
        """Give the connection to a new protocol and return that."""
        if self.error is not None:
            raise self.error
        protocol = factory()
        transport.set_protocol(protocol)
        transport.resume_reading()  # takes effect in the next turn of the loop
        protocol.connection_made(transport)
        return protocol


async def _first_byte(sock: socket.socket) -> bytes:
    """Wait for the first byte and peek at it without consuming it."""
    loop = asyncio.get_running_loop()
    data_arrived = asyncio.Event()
    loop.add_reader(sock, data_arrived.set)
    try:
        await data_arrived.wait()
        return sock.recv(1, socket.MSG_PEEK)
    finally:
        loop.remove_reader(sock)


def format_address(address: Any) -> str:
    """Return a socket address as `host:port`."""
    host, port = (address or ("?", 0))[:2]
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
