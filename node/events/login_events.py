"""Events for successful and failed logins, of both clients and servers.

These events have the same format and common fields as those in `events.py`.
"""

from typing import NamedTuple


class ClientLoggedIn(NamedTuple):
    """A client has authenticated with a password."""

    session: int
    client: str  # host:port
    scheme: str  # sasl
    user: str


class ClientLoginRefused(NamedTuple):
    """A client failed to authenticate, or skipped a required login."""

    session: int
    client: str  # host:port
    scheme: str  # or a comma-separated list, if any one of them was required
    user: str  # "" if it named none
    why: str  # wrong-password, unknown-user, malformed, unknown-scheme, …


class PeerLoggedIn(NamedTuple):
    """A server that connected to us has authenticated with a password."""

    port_of: str  # quorum | election
    address: str  # the remote host:port
    user: str


class PeerLoginRefused(NamedTuple):
    """A peer that claimed to be a member failed to authenticate."""

    port_of: str  # quorum | election
    address: str
    user: str  # "" if it named none
    why: str  # wrong-password, unknown-user, no-login, malformed, silent


class Audited(NamedTuple):
    """A line of the audit log (audit.enable): who changed what, or tried to."""

    session: int = 0
    users: str = ""  # the client's identities, comma-separated
    ip: str = ""
    operation: str = ""  # create, delete, setData, setAcl, multiOperation, serverStart…
    znode: str = ""
    znode_type: str = ""  # persistent, ephemeral_sequential, container…
    acl: str = ""
    result: str = "success"  # success | failure | invoked
