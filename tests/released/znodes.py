"""Znodes of every kind, made through kazoo, and how a client sees them."""

import json
from contextlib import suppress
from hashlib import sha256
from typing import Any

from kazoo.client import KazooClient
from kazoo.exceptions import UnimplementedError
from kazoo.protocol.serialization import Create2, long_struct
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

LOGIN = ("digest", "ana:secret")
_DAY_MS = 86_400_000
_TTL_MODE, _CONTAINER_MODE = 5, 4  # flags of a create
_QUOTA_PATH = "/zookeeper/quota/limited"


class _CreateContainer(Create2):  # type: ignore[misc]  # kazoo has no types
    type = 19


class _CreateTtl(Create2):  # type: ignore[misc]
    type = 21

    def serialize(self) -> Any:
        return super().serialize() + long_struct.pack(_DAY_MS)


def create_persistent_znodes(client: KazooClient) -> None:
    """Create, change and delete persistent znodes."""
    client.add_auth(*LOGIN)
    client.create("/plain", b"1")
    client.set("/plain", b"2")
    client.create("/empty", b"")
    client.create("/big", b"0123456789abcdef" * 12_500)  # 200 kB
    client.create("/中文/名字", "数据 ✓".encode(), makepath=True)
    client.create("/queue")
    for _ in range(3):
        client.create("/queue/item-", b"x", sequence=True)
    client.delete("/queue/item-0000000001")
    _send_request(
        client, _CreateContainer("/container", b"", OPEN_ACL_UNSAFE, _CONTAINER_MODE)
    )
    client.create("/container/child")
    with suppress(UnimplementedError):  # the first release has no TTL nodes
        _send_request(
            client, _CreateTtl("/short-lived", b"a day", OPEN_ACL_UNSAFE, _TTL_MODE)
        )
    own_acl = make_digest_acl("ana", "secret", all=True)
    world_read_acl = make_acl("world", "anyone", read=True)
    client.create("/mine", b"secret", acl=[own_acl, world_read_acl])
    client.create("/here", b"", acl=[make_acl("ip", "127.0.0.1", all=True)])
    client.set_acls("/here", [own_acl])
    client.create("/limited", b"")
    client.create(_QUOTA_PATH, makepath=True)
    client.create(f"{_QUOTA_PATH}/zookeeper_limits", b"count=5,bytes=100")
    client.create(f"{_QUOTA_PATH}/zookeeper_stats", b"count=1,bytes=0")
    client.create("/limited/one", b"12345")


def create_ephemeral_znodes(client: KazooClient) -> None:
    """Create ephemeral znodes, in one transaction with persistent ones."""
    client.add_auth(*LOGIN)
    change = client.transaction()
    change.create("/session", b"")
    change.set_data("/plain", b"3")
    assert not [result for result in change.commit() if isinstance(result, Exception)]
    client.create("/session/ephemeral", b"here", ephemeral=True)
    client.create("/session/both-", b"here", ephemeral=True, sequence=True)


def shown(client: KazooClient) -> str:
    """Return every znode as this client sees it, as JSON."""
    return (
        json.dumps(dict(_walk_znodes(client, "/")), indent=0, ensure_ascii=False) + "\n"
    )


def _walk_znodes(client: KazooClient, path: str) -> Any:
    data, stat = client.get(path)
    acls, _ = client.get_acls(path)
    entries = sorted(
        [acl_entry.perms, acl_entry.id.scheme, acl_entry.id.id] for acl_entry in acls
    )
    yield path, [sha256(data).hexdigest()[:16], list(stat), entries]
    for name in sorted(client.get_children(path)):
        yield from _walk_znodes(client, f"{path.rstrip('/')}/{name}")


def _send_request(client: KazooClient, request: Create2) -> None:
    answer = client.handler.async_result()
    client._call(request, answer)
    answer.get()
