"""Client authentication: by an `auth` request, by SASL, or by certificate.

A client can have several identities at once; an ACL may match any of them.
"""

from collections.abc import Mapping
from typing import NamedTuple

from node.clients.connection import Connection
from node.tree.acl import digest_id
from node.wire.client import Id

SUPER_ID = Id("super", "")
IDS_MAX = 1000  # identities per client
IDENTITY_MAX_CHARS = 500  # characters of a user's name and hash


class AuthSettings(NamedTuple):
    """The authentication settings from zoo.cfg."""

    super_digest: str = ""  # the superuser's "user:hash"
    super_subject: str = ""  # the superuser's certificate subject
    super_users: frozenset[str] = frozenset()  # the SASL superusers
    digest: str = "sha1"  # the hash algorithm of the digest scheme
    users: Mapping[str, str] | None = None  # passwords for SASL; None: no SASL here
    allow_failed_sasl: bool = False  # keep the connection after a failed SASL login
    strip_host: bool = False  # ada/here@HOME is known as ada@HOME
    strip_realm: bool = False  # … as ada/here
    # Our ensemble's names; empty: any name.
    ensemble_names: frozenset[str] = frozenset()
    # Clients must authenticate by one of these.
    enforced_schemes: frozenset[str] = frozenset()


def digest_identities(user_and_password: str, settings: AuthSettings) -> tuple[Id, ...]:
    """Return the identities a password proves: a user, and possibly the superuser."""
    identity = digest_id(user_and_password, settings.digest)
    is_super = bool(settings.super_digest) and identity.id == settings.super_digest
    return (SUPER_ID, identity) if is_super else (identity,)


def authenticate(
    conn: Connection, scheme: str, auth: bytes | None, settings: AuthSettings
) -> bool:
    """Add the identities that an `auth` request proves; False if it proves none.

    A learner sends them all to the leader with each write, so their number is capped.
    """
    if scheme == "digest" and auth is not None:
        known = digest_identities(auth.decode("utf-8", "replace"), settings)
        if len(conn.ids) >= IDS_MAX or len(known[-1].id) > IDENTITY_MAX_CHARS:
            return False
        for identity in known:
            add(conn, identity)
        return True
    if scheme == "ip":
        add(conn, Id("ip", conn.ip))
    return scheme == "ip"


def add_certificate_id(conn: Connection, name: str, settings: AuthSettings) -> None:
    """Add the client certificate's subject (RFC 2253) as an identity."""
    if name and name == settings.super_subject:
        add(conn, Id("super", name))
    add(conn, Id("x509", name))


def log_in(conn: Connection, login: str, settings: AuthSettings) -> str:
    """Add a SASL user as an identity; return the name that ACLs use for it."""
    user = short_name(
        login, keep_host=not settings.strip_host, keep_realm=not settings.strip_realm
    )
    add(conn, Id("sasl", user))
    if user in settings.super_users:
        add(conn, SUPER_ID)
    return user


def short_name(user: str, *, keep_host: bool, keep_realm: bool) -> str:
    """Shorten `user/host@REALM` by dropping its host, its realm or both."""
    name, at, home = user.partition("@")
    if not keep_host:
        name = name.partition("/")[0]
    return name + at + home if keep_realm else name


def add(conn: Connection, identity: Id) -> None:
    """Add an identity to a client unless it already has it."""
    if identity not in conn.ids:
        conn.ids += (identity,)
