"""Checks at startup that the other servers will accept our certificate's host name.

They verify it after the TLS handshake and then just close the connection, so this
server could not tell later why it is turned away.
"""

import socket
import ssl
from contextlib import suppress

from node.config.config import Config
from node.shell.secure import Credentials
from node.tls.names import Certificate, matches_host

_ANY_ADDRESS = ("0.0.0.0", "::")
# A handshake's messages go back and forth at most so many times.
_HANDSHAKE_ROUNDS_MAX = 3


def host_warnings(config: Config, credentials: Credentials | None) -> tuple[str, ...]:
    """Return a warning if our quorum certificate does not name our own host."""
    own = config.servers.get(config.my_id)
    if credentials is None or own is None or own.host in _ANY_ADDRESS:
        return ()
    settings = credentials.settings
    certificate = _own_certificate(credentials) if settings.checks_servers else None
    if not certificate or matches_host(certificate, [own.host]):
        return ()
    if matches_host(
        certificate, _host_aliases(own.host, reverse_lookup=settings.reverse_lookup)
    ):
        return ()
    where = settings.key_locations[0]
    return (
        f"{where}: our certificate does not name {own.host}, the host of"
        f" server.{own.sid}: the other servers will refuse it",
    )


def _own_certificate(credentials: Credentials) -> Certificate | None:
    """Return our certificate as a peer sees it; None if we would not trust it.

    Python parses a certificate only in a handshake, so one is done in memory.
    """
    to_server, to_client = ssl.MemoryBIO(), ssl.MemoryBIO()
    server_context, client_context = credentials.new_contexts()
    server_context.sslobject_class = client_context.sslobject_class = ssl.SSLObject
    server = server_context.wrap_bio(to_server, to_client, server_side=True)
    client = client_context.wrap_bio(to_client, to_server)
    try:
        for side in (client, server) * _HANDSHAKE_ROUNDS_MAX:
            with suppress(ssl.SSLWantReadError):
                side.do_handshake()
        return client.getpeercert()
    except (ssl.SSLError, ValueError):  # a peer reports that with an alert
        return None


def _host_aliases(host: str, *, reverse_lookup: bool) -> list[str]:
    """Return a host's addresses and, with `reverse_lookup`, their DNS names."""
    aliases = []
    with suppress(OSError):
        for *_, address in socket.getaddrinfo(host, 0, type=socket.SOCK_STREAM):
            aliases.append(str(address[0]))
            if reverse_lookup:
                aliases.append(socket.getnameinfo((str(address[0]), 0), 0)[0])
    return aliases
