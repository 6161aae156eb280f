"""Valid seed inputs for fuzzing, from Java ZooKeeper and from our encoders."""

from functools import cache

from node.broadcast.effects import UPSTREAM
from node.events import events
from node.storage.snapshot import file_chunks, stream_chunks
from node.storage.txnlog import TxnLog
from node.tree.znodes import Tree
from node.wire.client import (
    ACL,
    AddWatchRequest,
    AuthPacket,
    CheckWatchesRequest,
    CreateRequest,
    CreateTTLRequest,
    DeleteRequest,
    Id,
    Op,
    PathRequest,
    SetACLRequest,
    SetDataRequest,
    SetWatches2,
)
from node.wire.jute import INT, pack
from node.wire.notification import Greeting, Notification, pack_greeting
from node.wire.notification import pack_notification as pack_vote
from node.wire.quorum import (
    Batch,
    LearnerInfo,
    PacketType,
    pack_learner_info,
    pack_packets,
    pack_request,
    pack_touches,
)
from tests.support import java_traffic as java
from tests.support.memory_disk import MemoryDisk
from tests.vectors.load import DISK_DIR, conversation
from tools.harness.standalone import Standalone, connect_request, request

ACLS = (ACL(31, Id("world", "anyone")), ACL(1, Id("digest", "bob:hash")))
CONFIG = (
    "tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=DATA\nclientPort=2181\n"
    "# three servers\nserver.1=127.0.0.1:2888:3888\nserver.2=[::1]:2889:3889:observer\n"
    "server.3 : h3:2890:3890:participant;0.0.0.0:2183\n4lw.commands.whitelist=*\n"
    "server.4=h4:2888:3888\\\n  ;2184\nkey\\ with\\u0020blanks=C:\\\\data\n"
)


@cache
def client_frames() -> tuple[bytes, ...]:
    """Return client conversations: a connect request, then requests."""
    requests = [
        request(1, Op.CREATE, pack(CreateRequest("/a/n", b"x", ACLS, 3))),
        request(2, Op.CREATE_TTL, pack(CreateTTLRequest("/t", b"", ACLS, 5, 1000))),
        request(3, Op.DELETE, pack(DeleteRequest("/a", -1))),
        request(4, Op.SET_DATA, pack(SetDataRequest("/a", b"data", -1))),
        request(5, Op.SET_ACL, pack(SetACLRequest("/a", ACLS, -1))),
        request(6, Op.GET_DATA, pack(PathRequest("/a")) + b"\0"),
        request(7, Op.EXISTS, pack(PathRequest("/b")) + b"\1"),
        request(8, Op.GET_CHILDREN2, pack(PathRequest("/")) + b"\1"),
        request(9, Op.SYNC, pack(PathRequest("/"))),
        request(-2, Op.PING),
        request(-4, Op.AUTH, pack(AuthPacket(0, "digest", b"bob:secret"))),
        request(10, Op.ADD_WATCH, pack(AddWatchRequest("/a", 1))),
        request(11, Op.REMOVE_WATCHES, pack(CheckWatchesRequest("/a", 3))),
        request(-8, Op.SET_WATCHES2, pack(SetWatches2(1, *[("/a", "/b")] * 5))),
        request(12, Op.GET_EPHEMERALS, pack(PathRequest("/"))),
        request(13, Op.WHO_AM_I),
        request(14, Op.CLOSE_SESSION),
    ]
    conversations = [
        b"".join([connect_request(), *requests[offset : offset + 3]])
        for offset in range(len(requests))
    ]
    samples = [step.request for step in java.STEPS]
    conversations += [
        connect_request() + item + request(99, Op.PING)
        for item in samples
        if len(item) < 600
    ]
    return (
        *conversations,
        *java.CONNECT_FRAMES,
        b"ruok",
        b"mntr\n",
        connect_request(session=7),
    )


@cache
def quorum_packets() -> tuple[bytes, ...]:
    """Return quorum packets of every type, a few per seed."""
    empty_packets = [
        pack_packets(Batch.of(kind, 0x100000001 + kind)) for kind in PacketType
    ]
    forwarded_request = pack_request(7, 1, Op.SET_DATA, b"body")
    ids = (Id("ip", "127.0.0.1"), Id("digest", "bob:hash"))
    packets = [
        pack_packets(Batch(PacketType.REQUEST, [(-1, forwarded_request)], [ids])),
        pack_packets(Batch.of(PacketType.PROPOSAL, 0x100000001, bytes(40))),
        pack_packets(Batch.of(PacketType.PING, 1, pack_touches({1: 4000, 2: 9000}))),
        pack_packets(
            Batch.of(PacketType.FOLLOWERINFO, 0, pack_learner_info(LearnerInfo(3)))
        ),
        pack_packets(Batch(PacketType.NEWLEADER, [(1 << 32, b"server.1=h:1:2")], [()])),
    ]
    names = ("leader", "follower-diff", "follower-trunc", "observer")
    samples = [messages.data for name in names for messages in conversation(name)]
    return (
        b"".join(empty_packets),
        b"".join(packets),
        *packets,
        *(r for r in samples if r),
    )


@cache
def greetings() -> tuple[bytes, ...]:
    """Return every form of election greeting, some followed by a vote."""
    greeting = pack_greeting(Greeting(3, ("127.0.0.1:3888",)))
    multi_greeting = pack_greeting(Greeting(2, ("h1:3888", "[::1]:3889")))
    messages = [
        m.data for m in conversation("election") if m.what.startswith("initial")
    ]
    return (greeting, multi_greeting, bytes(7) + b"\5", *messages)


@cache
def votes() -> tuple[bytes, ...]:
    """Return notifications in every protocol version."""
    full = pack_vote(Notification(0, 3, 0x500000001, 2, 5, config=CONFIG))
    bare_vote = pack_vote(Notification(2, 1, 1 << 32, 1, 1))
    messages = [m.data[4:] for m in conversation("election") if "initial" not in m.what]
    return (full, bare_vote, bare_vote[:28], bare_vote[:36], bare_vote[:40], *messages)


@cache
def entries() -> tuple[tuple[int, bytes], ...]:
    """Transactions that build a small tree, with their zxids."""
    harness = Standalone()
    samples: list[bytes] = []
    conn = harness.service.connect("127.0.0.1:5000", 0)
    if conn is None:
        raise AssertionError("the service refuses its first client")
    harness.service.feed(conn, connect_request(), 0)
    samples += harness.commit()
    for xid, path in enumerate(("/a", "/a/b", "/e"), 1):
        body = pack(CreateRequest(path, b"data", ACLS, xid // 3))
        harness.service.feed(conn, request(xid, Op.CREATE, body), 0)
        samples += harness.commit()
    requests = (
        (Op.SET_DATA, pack(SetDataRequest("/a", b"other", -1))),
        (Op.SET_ACL, pack(SetACLRequest("/a", ACLS[:1], -1))),
        (Op.DELETE, pack(DeleteRequest("/a/b", -1))),
        (Op.CLOSE_SESSION, b""),
    )
    for xid, (op, body) in enumerate(requests, 4):
        harness.service.feed(conn, request(xid, op, body), 0)
        samples += harness.commit()
    return tuple(enumerate(samples, 1))


@cache
def logs() -> tuple[bytes, ...]:
    """Return sample transaction log files, written by our server and by Java's."""
    disk = MemoryDisk()
    log = TxnLog(disk, preallocate_bytes=0)
    for zxid, entry in entries():
        log.append([(zxid, entry)])
    batch = log.take()
    if batch is None:
        raise AssertionError("nothing to write")
    log.write(batch)
    our_log = disk.read("log.1")
    samples = [path.read_bytes().rstrip(b"\0") for path in DISK_DIR.glob("log.*")]
    return (our_log, our_log + bytes(64), java.LOG[:2000], *(r[:1500] for r in samples))


@cache
def tree() -> Tree:
    """Return a small tree with sessions, ephemerals and two ACLs."""
    harness = Standalone()
    conn = harness.connect()
    for xid, path in enumerate(("/a", "/a/b", "/e"), 1):
        body = pack(CreateRequest(path, b"data", ACLS, xid // 3))
        harness.ask(conn, Op.CREATE, body, xid)
    return harness.tree


@cache
def snapshots() -> tuple[bytes, ...]:
    """Return sample snapshot files, written by our server and by Java's."""
    samples = [path.read_bytes() for path in DISK_DIR.glob("snapshot.*")]
    small_snapshots = [data for data in (java.SNAPSHOT, *samples) if len(data) < 2000]
    return (
        b"".join(file_chunks(tree(), 1)),
        b"".join(file_chunks(Tree(), 0)),
        *small_snapshots,
    )


@cache
def streams() -> tuple[bytes, ...]:
    """Return SNAP streams, with and without a trailing packet."""
    body = b"".join(stream_chunks(tree()))
    return (body, body + pack_packets(Batch.of(PacketType.NEWLEADER, 1 << 32)))


@cache
def records() -> tuple[bytes, ...]:
    """Return request bodies and quorum packet payloads."""
    bodies = [
        frame[12:] for frames in client_frames() for frame in _split_frames(frames)
    ]
    quorum_payloads = [
        pack_learner_info(LearnerInfo(3)),
        pack_request(7, 1, Op.SET_DATA, b"body"),
        pack_touches({1: 4000, 2: 9000}),
        INT.pack(UPSTREAM),
    ]
    return (*sorted(set(bodies)), *quorum_payloads)


@cache
def lines() -> tuple[bytes, ...]:
    """Return encoded events, one line each."""
    samples = (
        events.ElectionDecided("LEADING", 1, 3, 5, 1, (1, 3), 2, 3, "vote", 210),
        events.SyncPlanned(2, "DIFF", "behind", 1, 1, 5, -1, 4),
        events.ClientLost(-5, "127.0.0.1:4000"),
        events.SlowSync(1200),
    )
    return tuple(
        events.encode(
            events.Record(f"1.{n}", "lab", 1, "b", n, 1.5, ("1.1",), "x.py:1", event)
        ).encode()
        for n, event in enumerate(samples, 2)
    )


def _split_frames(conversation: bytes) -> list[bytes]:
    frames = []
    while len(conversation) >= 4:
        end = 4 + INT.unpack_from(conversation)[0]
        frames.append(conversation[:end])
        conversation = conversation[end:]
    return frames
