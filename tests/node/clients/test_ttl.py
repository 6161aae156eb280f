"""TTL nodes: creation, storage, and how clients see them."""

from pathlib import Path

import pytest

from node.clients.cleaner import CleanerLimits
from node.clients.prepare import Preparer
from node.config.config import Config, ConfigError, read_config
from node.settings import client_settings
from node.storage.snapshot import file_chunks, load_file
from node.tree.apply import apply
from node.tree.znodes import TTL_MAX_MS, TTL_OWNER_BASE, Tree
from node.wire.client import (
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Err,
    Op,
    PathRequest,
    SetDataRequest,
)
from node.wire.jute import INT, LONG, pack, read, read_ustring
from node.wire.txn import HEADER_BYTES, CreateTTLTxn
from tests.node.clients.preparing import (
    OPEN,
    Leader,
    err_of,
    multi,
    operation_types,
    path_of,
)
from tools.harness.client_messages import REPLY_HEADER_BYTES, read_request
from tools.harness.standalone import (
    SETTINGS,
    Standalone,
    take_frames,
    take_headers,
)

PERSISTENT, EPHEMERAL, SEQUENTIAL, CONTAINER, TTL, TTL_SEQUENTIAL = 0, 1, 2, 4, 5, 6
OWNER_OFFSET = 44  # of ephemeralOwner in a Stat


def ttl_request(path: str, ttl_ms: int, flags: int = TTL) -> CreateTTLRequest:
    return CreateTTLRequest(path, b"data", OPEN, flags, ttl_ms)


@pytest.mark.parametrize("flags", [TTL, TTL_SEQUENTIAL])
@pytest.mark.parametrize("op", [Op.CREATE_TTL, Op.CREATE, Op.CREATE2])
def test_ttl_create_is_unimplemented_without_extended_types(
    op: int, flags: int
) -> None:
    leader = Leader()
    request = CreateRequest("/t", b"", OPEN, flags)
    record = ttl_request("/t", 9, flags) if op == Op.CREATE_TTL else request
    assert err_of(leader.ask(op, record)) == Err.UNIMPLEMENTED
    assert err_of(leader.create("/t")) == 0, "nothing is on its way"


@pytest.mark.parametrize("ttl_ms", [1, 5000, TTL_MAX_MS])
def test_ttl_is_encoded_in_the_ephemeral_owner(ttl_ms: int) -> None:
    leader = Leader(ttl_nodes=True)
    entry = leader.ask(Op.CREATE_TTL, ttl_request("/t", ttl_ms))
    txn = read(CreateTTLTxn, entry, HEADER_BYTES)[0]
    assert (txn.path, txn.data, txn.parent_cversion) == ("/t", b"data", 1)
    assert txn.ttl_ms == ttl_ms

    leader.commit()
    node = leader.tree.nodes["/t"]
    assert node.owner & 0xFFFFFFFFFFFFFFFF == 0xFF00000000000000 | ttl_ms
    assert leader.tree.ephemerals == {}, "it belongs to no session"
    assert err_of(leader.create("/t/child")) == 0, "it may have children"


@pytest.mark.parametrize(
    ("ttl_ms", "flags"),
    [
        (0, TTL),
        (-1, TTL),
        (-(1 << 63), TTL_SEQUENTIAL),
        (TTL_MAX_MS + 1, TTL),
        (1000, PERSISTENT),
        (1000, EPHEMERAL),
        (1000, CONTAINER),
        (-1, PERSISTENT),
        (1000, 7),
        (1000, -1),
    ],
)
def test_invalid_ttl_or_create_mode_returns_bad_arguments(
    ttl_ms: int, flags: int
) -> None:
    leader = Leader(ttl_nodes=True)
    entry = leader.ask(Op.CREATE_TTL, ttl_request("/t", ttl_ms, flags))
    assert err_of(entry) == Err.BAD_ARGUMENTS
    leader.commit()
    assert "/t" not in leader.tree.nodes


def test_plain_create_with_a_ttl_mode_returns_bad_arguments() -> None:
    leader = Leader(ttl_nodes=True)
    assert err_of(leader.create("/t", TTL)) == Err.BAD_ARGUMENTS
    assert err_of(leader.create("/t", TTL_SEQUENTIAL)) == Err.BAD_ARGUMENTS


def test_a_sequential_ttl_node_gets_its_number() -> None:
    leader = Leader(ttl_nodes=True)
    leader.create("/p")
    leader.create("/p/first")
    entry = leader.ask(Op.CREATE_TTL, ttl_request("/p/t", 9, TTL_SEQUENTIAL))
    assert path_of(entry) == "/p/t0000000001"


def test_truncated_ttl_request_is_a_marshalling_error() -> None:
    leader = Leader(ttl_nodes=True)
    truncated_request = pack(ttl_request("/t", 9))[:-1]
    assert err_of(leader.ask(Op.CREATE_TTL, truncated_request)) == Err.MARSHALLING


def test_ttl_node_does_not_appear_ephemeral_to_clients() -> None:
    server = Standalone(SETTINGS._replace(cleaner=CleanerLimits(ttl_nodes=True)))
    conn = server.connect()
    take_frames(conn)
    server.ask(conn, Op.CREATE_TTL, pack(ttl_request("/t", 9)))
    (reply,) = take_frames(conn)
    path, offset = read_ustring(reply, REPLY_HEADER_BYTES)
    assert (path, len(reply) - offset) == ("/t", 68), "as create2: path and Stat"
    server.ask(conn, Op.EXISTS, read_request("/t"))
    (frame,) = take_frames(conn)
    assert frame[REPLY_HEADER_BYTES:] == reply[offset:]
    assert frame[REPLY_HEADER_BYTES + OWNER_OFFSET :][:8] == bytes(8)
    server.ask(conn, Op.GET_EPHEMERALS, pack(PathRequest("/")))
    assert take_frames(conn)[0][REPLY_HEADER_BYTES:] == bytes(4), "none"
    server.ask(conn, Op.CLOSE_SESSION)
    assert "/t" in server.tree.nodes


def test_unimplemented_ttl_create_keeps_the_connection_open() -> None:
    server = Standalone()
    conn = server.connect()
    take_frames(conn)
    server.ask(conn, Op.CREATE_TTL, pack(ttl_request("/t", 9)), xid=7)
    assert take_headers(conn) == [(7, 2, Err.UNIMPLEMENTED)]
    assert not conn.closing


def test_create_flags_select_the_node_type_in_a_multi() -> None:
    leader = Leader(ttl_nodes=True)
    entry = leader.ask(
        Op.MULTI,
        multi(
            (Op.CREATE_TTL, ttl_request("/t", 9)),
            (Op.CREATE_TTL, ttl_request("/plain", 9, PERSISTENT)),
            (Op.CREATE_TTL, ttl_request("/box", 9, CONTAINER)),
        ),
    )
    assert operation_types(entry) == [Op.CREATE_TTL, Op.CREATE, Op.CREATE_CONTAINER]
    leader.commit()
    owners = [leader.tree.nodes[path].owner for path in ("/t", "/plain", "/box")]
    assert owners == [-(1 << 56) + 9, 0, -(1 << 63)]


def test_ttl_mode_without_a_ttl_in_a_multi_is_a_marshalling_error() -> None:
    leader = Leader(ttl_nodes=True)
    expected = (Op.CREATE, CreateRequest("/t", b"", OPEN, TTL))
    first = (Op.CREATE, CreateRequest("/a", b"", OPEN, PERSISTENT))
    assert err_of(leader.ask(Op.MULTI, multi(first, expected))) == Err.MARSHALLING
    assert err_of(leader.create("/a")) == 0


def test_rejected_ttl_create_fails_the_whole_multi() -> None:
    leader = Leader()
    entry = leader.ask(
        Op.MULTI,
        multi(
            (Op.CREATE, CreateRequest("/a", b"", OPEN, PERSISTENT)),
            (Op.CREATE_TTL, ttl_request("/t", 9)),
        ),
    )
    leader.commit()
    applied = apply(Tree(), entry)
    assert [result.err for result in applied.results or ()] == [0, Err.UNIMPLEMENTED]
    assert "/a" not in leader.tree.nodes


def test_ttl_node_can_be_set_and_deleted() -> None:
    leader = Leader(ttl_nodes=True)
    leader.ask(Op.CREATE_TTL, ttl_request("/t", 9))
    assert err_of(leader.ask(Op.SET_DATA, SetDataRequest("/t", b"x", 0))) == 0
    leader.commit()
    assert leader.tree.nodes["/t"].owner == -(1 << 56) + 9
    assert err_of(leader.ask(Op.DELETE, DeleteRequest("/t", 1))) == 0


def config(tmp_path: Path, my_id: int, line: str) -> Config:
    (tmp_path / "myid").write_text(f"{my_id}\n")
    servers = "".join(
        f"server.{sid}=127.0.0.1:{28000 + sid}:{38000 + sid}\n" for sid in (1, 2, my_id)
    )
    head = f"dataDir={tmp_path}\ninitLimit=5\nsyncLimit=5\n{line}\n"
    return read_config("zoo.cfg", head + servers)


@pytest.mark.parametrize(
    ("line", "on"),
    [
        ("", False),
        ("extendedTypesEnabled=true", True),
        ("extendedTypesEnabled=TRUE", True),
        ("extendedTypesEnabled=false", False),
    ],
)
def test_zoo_cfg_enables_ttl_nodes(tmp_path: Path, line: str, on: bool) -> None:
    loaded_config = config(tmp_path, 254, line)
    assert client_settings(loaded_config).cleaner.ttl_nodes is on
    assert loaded_config.warnings == ()


@pytest.mark.parametrize(
    ("my_id", "line", "reason"),
    [
        (255, "extendedTypesEnabled=true", "server id 255 is too large"),
        (3, "extendedTypesEnabled=maybe", "must be true or false"),
    ],
)
def test_invalid_extended_types_setting_is_reported_with_its_line(
    tmp_path: Path, my_id: int, line: str, reason: str
) -> None:
    with pytest.raises(ConfigError, match=rf"^zoo.cfg:4: extendedTypes.*{reason}"):
        client_settings(config(tmp_path, my_id, line))


# Java's server 255 issues such an id ten minutes after its machine has booted.
SESSION_OF_255 = TTL_OWNER_BASE + (600_000 << 16)


@pytest.mark.parametrize("from_snapshot", [False, True])
def test_ephemeral_whose_session_id_reads_as_a_ttl_ends_with_its_session(from_snapshot):
    leader = Leader(ttl_nodes=True)
    leader.ask(Op.CREATE_SESSION, INT.pack(3000), SESSION_OF_255)
    leader.ask(Op.CREATE_TTL, ttl_request("/ttl", 5000))
    leader.create("/lock", EPHEMERAL, SESSION_OF_255)
    assert err_of(leader.create("/lock/child")) == Err.NO_CHILDREN_FOR_EPHEMERALS
    leader.commit()
    if from_snapshot:
        leader.tree = load_file(b"".join(file_chunks(leader.tree, leader.zxid)))
        leader.preparer = Preparer(leader.tree, None)
    stat = leader.tree.nodes["/lock"].packed_stat()
    assert LONG.unpack_from(stat, OWNER_OFFSET) == (SESSION_OF_255,)
    assert list(leader.tree.cleanable_paths) == ["/ttl"]
    leader.ask(Op.CLOSE_SESSION, b"", SESSION_OF_255)
    leader.commit()
    assert sorted(leader.tree.nodes["/"].names()) == ["ttl", "zookeeper"]
