"""Access control lists, and the table that assigns an id to each.

Many znodes share a few lists, so each znode stores only an ACL number, and the table
maps it to the encoded list.  A fuzzy snapshot's nodes may use numbers that its table
lacks.  Transactions carry the whole list, so replay gives each such node a valid
number.  After ReferenceCountedACLCache.
"""

import re
from collections.abc import Set
from typing import NamedTuple

from node.config.properties import read_number
from node.wire.client import ACL, AnyACL, Id, Perm, RequestedACL, RequestedId
from node.wire.jute import MalformedRecord, pack, read

# Bytes of new lists between two searches for unused ones.
GC_THRESHOLD_MIN_BYTES = 32 << 10
GC_BYTES_PER_NODE = 8  # a search visits every node, so a large tree waits longer
OPEN_ACL_ID = -1  # "no list": everybody may do everything
WORLD = Id("world", "anyone")
AUTHENTICATED_SCHEMES = ("digest", "sasl", "x509")  # what `auth` expands to
SASL_SUPER = "super"  # this user matches every sasl entry
_PRINCIPAL_PATTERN = re.compile(r"[^/@]*(/[^/@]*)?@[^/@]*|[^@]*")  # ada, ada/here@HOME


SCHEMES = frozenset(("world", "digest", "ip"))  # without any setting


class AclRules(NamedTuple):
    """The ACL settings from zoo.cfg."""

    schemes: frozenset[str] = SCHEMES
    skip: bool = False  # skipACL: everybody may do everything
    any_sasl_user: str = ""  # this SASL user stands for all of them


class AclList(NamedTuple):
    """An access control list, wrapped in a record so that it can be serialized."""

    entries: tuple[ACL, ...]


class RequestedAclList(NamedTuple):
    """An access control list as given in a client's request."""

    entries: tuple[AnyACL, ...]


def acl_bytes(entries: tuple[ACL, ...]) -> bytes:
    """Encode an access control list."""
    return pack(AclList(entries))


OPEN_ACL = acl_bytes((ACL(Perm.ALL, WORLD),))
READ_ACL = acl_bytes((ACL(Perm.READ, WORLD),))


class AclTable:
    """The ACLs in use, by number, and the permissions that each grants."""

    def __init__(self) -> None:
        self.raw: dict[int, bytes] = {}
        # What everybody may do, by number: the one lookup that most checks need.
        self.world: dict[int | bytes, int] = {OPEN_ACL_ID: Perm.ALL}
        self.rules = AclRules()
        self.last_id = 0
        # Bytes to add before unused lists are dropped.
        self.bytes_until_gc = GC_THRESHOLD_MIN_BYTES
        self._ids: dict[bytes, int] = {}

    def number(self, raw: bytes) -> int:
        """Return the number of an encoded ACL, assigning one if it is new."""
        known = self._ids.get(raw)
        if known is not None:
            return known
        if raw == b"\xff\xff\xff\xff":
            return OPEN_ACL_ID
        self.restore(self.last_id + 1, raw)
        return self.last_id

    def read(self, data: bytes, at: int) -> tuple[int, int]:
        """Parse the ACL at offset `at`; return its number and its end offset."""
        if data.startswith(OPEN_ACL, at):  # nearly always
            return self.number(OPEN_ACL), at + len(OPEN_ACL)
        end = skip_acl(data, at)
        return self.number(data[at:end]), end

    def restore(self, number: int, raw: bytes) -> None:
        """Add an ACL under the number that a snapshot gives it."""
        granted_perms = 0
        entries = _decode(raw)
        for entry in entries:
            if entry.id == WORLD:
                granted_perms |= entry.perms
        self.raw[number] = raw
        self.world[number] = granted_perms if entries else Perm.ALL
        self._ids[raw] = number
        self.bytes_until_gc -= len(raw)
        self.last_id = max(self.last_id, number)

    def keep(self, used_ids: Set[int], nodes: int = 0) -> None:
        """Drop the ACLs that no node uses, and never reuse the `used_ids` numbers.

        Some numbers may not be in the table yet: see the module's docstring.  `nodes`
        is the size of the tree.
        """
        self.last_id = max(self.last_id, max(used_ids, default=0))
        for number in self.raw.keys() - used_ids:
            raw = self.raw.pop(number)
            del self.world[number]
            if self._ids.get(raw) == number:
                del self._ids[raw]
        kept_bytes = sum(map(len, self.raw.values()))
        self.bytes_until_gc = (
            GC_THRESHOLD_MIN_BYTES + kept_bytes + GC_BYTES_PER_NODE * nodes
        )

    def find(self, raw: bytes) -> int | None:
        """Return the number of an encoded ACL; None if it has none yet."""
        return self._ids.get(raw)

    def entries(self, number: int | bytes) -> tuple[ACL, ...]:
        """Return the ACL with this number; an unknown number grants nothing."""
        if isinstance(number, bytes):
            return _decode(number)
        if number == OPEN_ACL_ID:
            return (ACL(Perm.ALL, WORLD),)
        raw = self.raw.get(number)
        return () if raw is None else _decode(raw)

    def allows(self, number: int | bytes, perms: int, ids: tuple[Id, ...]) -> bool:
        """Return whether these ids have any of the `perms` permissions.

        The list is named by its number or, before it has one, by its bytes.
        """
        if self.world.get(number, 0) & perms:
            return True
        if self.rules.skip or any(identity.scheme == "super" for identity in ids):
            return True
        return any(
            entry.perms & perms
            and (
                entry.id == WORLD
                or any(self._matches(entry.id, identity) for identity in ids)
            )
            for entry in self.entries(number)
        )

    def world_may_read(self, number: int | bytes) -> bool:
        """Return whether an ACL grants READ to everybody, regardless of `skipACL`."""
        entries = self.entries(number)
        return any(entry.id == WORLD and entry.perms & Perm.READ for entry in entries)

    def _matches(self, pattern: Id, identity: Id) -> bool:
        if (
            pattern.scheme != identity.scheme
            or identity.scheme not in self.rules.schemes
        ):
            return False
        if pattern.scheme == "ip":
            return _is_in_network(pattern.id, identity.id)
        if pattern.scheme == "sasl" and (
            identity.id == SASL_SUPER or pattern.id == self.rules.any_sasl_user != ""
        ):
            return True
        return pattern.id == identity.id


def skip_acl(data: bytes, at: int) -> int:
    """Return the offset after the ACL that starts at `at`."""
    if data.startswith(OPEN_ACL, at):  # nearly always
        return at + len(OPEN_ACL)
    if data[at : at + 4] == b"\xff\xff\xff\xff":
        return at + 4
    return read(RequestedAclList, data, at)[1]


def digest_id(user_and_password: str, algorithm: str = "sha1") -> Id:
    """Return the digest id for `user:password`: the user and a hash of both."""
    import base64
    import hashlib

    digest = hashlib.new(
        algorithm, user_and_password.encode(), usedforsecurity=False
    ).digest()
    user = user_and_password.split(":", 1)[0]
    return Id("digest", f"{user}:{base64.b64encode(digest).decode()}")


def normalize_acl(
    entries: tuple[RequestedACL | ACL, ...],
    ids: tuple[Id, ...],
    schemes: frozenset[str] = SCHEMES,
) -> tuple[ACL, ...] | None:
    """Return a requested ACL in the form that is stored, or None if it is invalid.

    Duplicates are dropped.  An `auth` entry expands to the session's authenticated
    identities, except its IP address; the entry's own id is ignored and may be null.
    """
    unique_entries: dict[ACL, None] = {}
    for entry in entries:
        if entry.id.scheme == "auth":
            authenticated_ids = [
                identity
                for identity in ids
                if identity.scheme in schemes.intersection(AUTHENTICATED_SCHEMES)
            ]
            if not authenticated_ids:
                return None
            unique_entries.update(
                dict.fromkeys(
                    ACL(entry.perms, identity) for identity in authenticated_ids
                )
            )
        elif (requested_id := _to_known_id(entry.id, schemes)) and _is_valid(
            requested_id
        ):
            unique_entries[ACL(entry.perms, requested_id)] = None
        else:
            return None
    return tuple(unique_entries) or None


def _to_known_id(requested_id: RequestedId | Id, schemes: frozenset[str]) -> Id | None:
    """Return the requested ACL id if its scheme is a known one.

    As in Java, the scheme is checked first; a null id then raises MalformedRecord.
    """
    if requested_id.scheme is None or requested_id.scheme not in schemes:
        return None
    if requested_id.id is None:
        raise MalformedRecord(f"null id for scheme {requested_id.scheme}")
    return Id(requested_id.scheme, requested_id.id)


def mask_digests(entries: tuple[ACL, ...]) -> tuple[ACL, ...]:
    """Return the ACL with digests hidden, for clients who may not see them."""
    return tuple(
        ACL(entry.perms, Id("digest", entry.id.id.split(":", 1)[0] + ":x"))
        if entry.id.scheme == "digest"
        else entry
        for entry in entries
    )


def _decode(raw: bytes) -> tuple[ACL, ...]:
    return read(AclList, raw, 0)[0].entries


def _is_valid(identity: Id) -> bool:
    if identity.scheme == "world":
        return identity == WORLD
    if identity.scheme == "digest":
        # Two parts, as Java counts them: trailing empty ones are dropped.
        return identity.id.rstrip(":").count(":") == 1
    if identity.scheme == "sasl":
        return _PRINCIPAL_PATTERN.fullmatch(identity.id) is not None
    if identity.scheme == "x509":
        return _is_x500_name(identity.id)
    return identity.scheme == "ip" and _is_valid_network(identity.id)


def _is_valid_network(text: str) -> bool:
    """Return whether Java accepts a network: IPv6 has no zone and no IPv4 part."""
    if ":" in text and ("%" in text or "." in text):
        return False
    return _parse_network(text) is not None


def _is_x500_name(name: str) -> bool:
    """Return whether a name is a valid X.500 subject of `KEY=value` parts."""
    parts = name.replace("\\\\", "").replace("\\,", "").split(",")
    pairs = [part.partition("=") for part in parts]
    return all(key.strip() and equals for key, equals, _ in pairs)


def _is_in_network(pattern: str, identity: str) -> bool:
    network, address = _parse_network(pattern), _parse_network(identity)
    if network is None or address is None or network[1] != address[1]:
        return False
    return address[0] >> network[2] == network[0] >> network[2]


def _parse_network(text: str) -> tuple[int, int, int] | None:
    """Return the address, its size in bits and the number of host bits.

    The parts of an IPv4 address are decimal numbers as Java reads them: 010 is ten.
    """
    import ipaddress

    address, slash, bits = text.partition("/")
    try:
        if ":" not in address:
            parts = [read_number(part, 0) for part in address.split(".")]
            address = ".".join(map(str, parts))
        parsed = ipaddress.ip_address(address)
        size = parsed.max_prefixlen
        host_bits = size - read_number(bits, 0) if slash else 0
    except ValueError:
        return None
    return None if host_bits < 0 else (int(parsed), size, host_bits)
