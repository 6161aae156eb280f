"""What a lab's server records of its clients: all that is public, within a budget."""

from types import SimpleNamespace

import pytest

from node.events.client_events import (
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRemoved,
    WatchRequested,
    WatchRestored,
)
from node.events.events import SessionOpened
from node.faults.client_trace import RATES, REQUESTS, ClientTraces
from node.faults.trace_limits import SINGLE_REPEATS
from node.wire.client import (
    ACL,
    MULTI_END,
    MULTI_HEADER,
    RECORDS_ITSELF,
    AuthPacket,
    CheckWatchesRequest,
    CreateRequest,
    DeleteRequest,
    Id,
    Op,
    PathRequest,
    SetACLRequest,
    SetWatches2,
    Xid,
)
from node.wire.jute import pack
from tools.harness.client_messages import create, read_request, set_data
from tools.harness.standalone import OPEN_ACL, Standalone, connect_request, request

OWN_ADDRESS_ONLY = (ACL(31, Id("ip", "127.0.0.1")),)
BURST = RATES[REQUESTS][0].burst


class TracedServer(Standalone):
    def __init__(self):
        super().__init__()
        self.now_ms = 0
        self.events = []
        self.traces = ClientTraces(
            self, lambda: self.now_ms / 1000, lambda: self.now_ms
        )
        self.has_hung_up = False
        self._xid = 0

    def publish_aside(self, event_note):
        self.events.append(event_note.event)

    def connect(self, **fields):
        conn = self.service.connect("127.0.0.1:5000", 0)
        self.traces.connected(
            SimpleNamespace(conn=conn, has_hung_up=lambda: self.has_hung_up)
        )
        self.service.feed(conn, connect_request(**fields), 0)
        self.flush()
        return conn

    def send(self, conn, *requests, after_ms=1):
        """Send requests together, and write all replies."""
        self.now_ms += after_ms
        for op, body in requests:
            self._xid += 1
            xid = Xid.AUTH if op == Op.AUTH else self._xid
            self.service.feed(conn, request(xid, op, body), 0)
        self.flush()
        self.traces.tick()

    def flush(self):
        self.commit()
        for conn in self.service.connections:
            if conn.out:
                conn.trace.produced(b"".join(conn.out))
            conn.out.clear()
            conn.unsent_bytes = 0

    def of(self, kind):
        return [event for event in self.events if isinstance(event, kind)]


@pytest.fixture
def server():
    return TracedServer()


def get(path, **options):
    return Op.GET_DATA, read_request(path, **options)


def private(path, data, acl=OWN_ADDRESS_ONLY):
    return Op.CREATE, pack(CreateRequest(path, data, acl, 0))


def test_request_is_recorded_with_its_options_and_its_reply(server):
    conn = server.connect()
    server.send(conn, (Op.CREATE, create("/q", b"a value of some length")))
    server.send(conn, (Op.CREATE, create("/q/n-", b"x", 3)))
    server.send(conn, get("/q"), (Op.GET_CHILDREN, read_request("/q", watch=True)))
    server.send(conn, (Op.DELETE, pack(DeleteRequest("/q", 7))))
    server.send(conn, (Op.GET_EPHEMERALS, pack(PathRequest("/q"))))
    _, child, read, listing, delete, rare = server.of(ClientDid)
    assert (child.ephemeral, child.sequential) == (True, True)
    assert (child.created, child.result) == ("/q/n-0000000000", "ok 0x3")
    assert read.value == "a value of some length"
    assert (listing.children, listing.watch) == ("n-0000000000", True)
    assert (delete.version, delete.result) == (7, "BAD_VERSION")
    assert (rare.op, rare.path, rare.session) == ("getEphemerals", "/q", conn.session)


def test_client_of_labctl_names_itself_and_has_only_its_watches_recorded(server):
    conn = server.connect(protocol_version=RECORDS_ITSELF, password=b"lab:A")
    server.send(conn, (Op.EXISTS, read_request("/a", watch=True)))
    server.send(conn, (Op.CREATE, create("/a")))
    (opened,) = [it for it in server.service.notes if isinstance(it, SessionOpened)]
    assert (opened.recorded_by, opened.name) == ("client", "A")
    assert server.events == [
        WatchRequested(conn.session, "exists", "/a"),
        WatchFired(
            conn.session, "NODE_CREATED", "/a", server.service.tree.processed_zxid
        ),
    ]


def test_watch_that_is_set_again_at_once_is_recorded_after_its_notification(server):
    conn = server.connect(protocol_version=RECORDS_ITSELF)
    watch = Op.EXISTS, read_request("/a", watch=True)
    server.send(conn, watch, (Op.CREATE, create("/a")), watch)
    kinds = [type(event) for event in server.events]
    assert kinds == [WatchRequested, WatchFired, WatchRequested]


def test_each_restored_and_removed_watch_is_recorded_with_its_kind(server):
    conn = server.connect(protocol_version=RECORDS_ITSELF)
    lists = SetWatches2(1 << 40, ("/",), (), ("/",), (), ("/app",))
    server.send(conn, (Op.SET_WATCHES2, pack(lists)))
    server.send(conn, (Op.REMOVE_WATCHES, pack(CheckWatchesRequest("/", 1))))
    assert server.events == [
        WatchRestored(conn.session, "data", "/"),
        WatchRestored(conn.session, "children", "/"),
        WatchRestored(conn.session, "recursive", "/app"),
        WatchRemoved(conn.session, "children", "/"),
    ]


def test_client_that_has_hung_up_is_not_recorded_as_answered(server):
    conn = server.connect()
    server.has_hung_up = True
    server.send(conn, (Op.EXISTS, read_request("/")))
    conn.trace.closed()
    assert [it.outcome.is_unknown for it in server.events] == [True]


def test_unanswered_request_is_recorded_when_its_connection_closes(server):
    conn = server.connect()
    server.service.feed(conn, request(1, Op.CREATE, create("/a", b"1")), 0)
    conn.trace.closed()
    assert [(it.path, it.result) for it in server.events] == [("/a", "unknown")]


def multi(*parts):
    bodies = (MULTI_HEADER.pack(op, 0, -1) + body for op, body in parts)
    return Op.MULTI, b"".join(bodies) + MULTI_END


def test_record_of_a_long_multi_marks_the_parts_that_it_lacks(server):
    parts = [(Op.CREATE, create(f"/{number}")) for number in range(21)]
    server.send(server.connect(), multi(*parts))
    (event,) = server.events
    assert event.parts == ("…", *(f"create /{number}" for number in range(1, 21)))


VAULT = private("/vault", b"")
CLOSE_VAULT = Op.SET_ACL, pack(SetACLRequest("/vault", OWN_ADDRESS_ONLY, -1))
DELETE_VAULT = Op.DELETE, pack(DeleteRequest("/vault", -1))
DELETE_CHILD = Op.DELETE, pack(DeleteRequest("/vault/secret", -1))
SET_SECRET = Op.SET_DATA, set_data("/vault", b"secret")
PUBLIC_VAULT = Op.CREATE, create("/vault")
SECRET_CHILD = Op.CREATE, create("/vault/secret", b"secret")


@pytest.mark.parametrize(
    "batches",
    [
        [[private("/vault", b"secret")], [get("/vault")]],
        [[PUBLIC_VAULT], [private("/vault", b"secret")]],  # which is refused
        [[PUBLIC_VAULT], [CLOSE_VAULT], [SET_SECRET], [get("/vault")]],
        [[VAULT], [SET_SECRET, get("/vault"), DELETE_VAULT]],
        [[VAULT], [SET_SECRET, get("/vault"), DELETE_VAULT, PUBLIC_VAULT]],
        [[VAULT], [SECRET_CHILD], [(Op.GET_CHILDREN, read_request("/vault"))]],
        [
            [VAULT],
            [(Op.EXISTS, read_request("/vault/secret", watch=True))],
            [SECRET_CHILD],
        ],
        [[VAULT], [SECRET_CHILD], [multi(DELETE_CHILD, DELETE_VAULT)]],
        [[multi(VAULT, SET_SECRET, (Op.CREATE, create("/absent/a")))]],
        [[(Op.AUTH, pack(AuthPacket(0, "digest", b"secret:secret")))], [get("/")]],
        [[private("/vault", b"", (*OPEN_ACL, ACL(31, Id("digest", "secret:x"))))]],
    ],
)
def test_nothing_private_is_recorded(server, batches):
    conn = server.connect()
    for batch in batches:
        server.send(conn, *batch)
    asked = [op for batch in batches for op, _ in batch if op != Op.AUTH]
    assert len(server.of(ClientDid)) == len(asked)
    assert "secret" not in repr(server.events)


def test_client_that_polls_all_night_leaves_few_events_and_an_exact_count(server):
    conn = server.connect()
    server.send(conn, (Op.CREATE, create("/a")))
    loop = get("/a", watch=True), (Op.CREATE, create("/a"))
    hour = 3600
    for _ in range(hour):
        server.send(conn, *loop, after_ms=1000)
    conn.trace.closed()
    requests = server.of(ClientDid)[1:]
    assert sum(event.times for event in requests) == 2 * hour
    assert len(requests) < 2 * hour / 7
    assert len(server.of(WatchRequested)) == 1
    assert server.of(ClientUnrecorded) == []


def test_count_of_repeats_precedes_the_change_that_ends_them(server):
    poller, writer = server.connect(), server.connect()
    server.send(writer, (Op.CREATE, create("/a", b"1")))
    for _ in range(50):
        server.send(poller, get("/a"))
    server.send(writer, (Op.SET_DATA, set_data("/a", b"2")))
    server.send(poller, get("/a"))
    reads = [(it.value, it.times) for it in server.of(ClientDid) if it.op == "get"]
    folded = 50 - SINGLE_REPEATS
    assert reads == [*[("1", 1)] * SINGLE_REPEATS, ("1", folded), ("2", 1)]


def flood(server, conn, count):
    for number in range(count):
        server.send(conn, get(f"/absent-{number}"))


def test_busy_client_is_counted_in_a_gap_that_spares_watches_and_others(server):
    busy, calm = server.connect(), server.connect()
    flood(server, busy, BURST + 500)
    assert not busy.trace.wants_requests
    server.send(busy, (Op.EXISTS, read_request("/a", watch=True)))
    server.send(calm, (Op.CREATE, create("/a")))
    assert [it.path for it in server.of(WatchRequested | WatchFired)] == ["/a", "/a"]
    assert server.of(ClientDid)[-1].session == calm.session
    for _ in range(3):
        server.send(busy, after_ms=1000)
    began, *_, ended = server.of(ClientUnrecorded)
    recorded = [it for it in server.of(ClientDid) if it.session == busy.session]
    assert (began.is_over, ended.is_over) == (False, True)
    assert len(recorded) >= BURST
    assert len(recorded) + ended.missed == BURST + 501
    server.send(busy, get("/a"))
    assert server.of(ClientDid)[-1].path == "/a"


@pytest.mark.parametrize("place", [0, 1, 2])
def test_gap_counts_the_requests_that_arrive_together_with_a_ping(server, place):
    conn = server.connect()
    flood(server, conn, BURST + 500)
    frames = [request(xid, *get("/a")) for xid in (10_001, 10_002)]
    frames.insert(place, request(Xid.PING, Op.PING, b""))
    server.service.feed(conn, b"".join(frames), 0)
    for _ in range(3):
        server.send(conn, after_ms=1000)
    missed = server.of(ClientUnrecorded)[-1].missed
    assert len(server.of(ClientDid)) + missed == BURST + 502


def test_gap_of_a_whole_night_takes_few_events(server):
    conn = server.connect()
    flood(server, conn, BURST + 100)
    for _ in range(8 * 3600):
        conn.trace.skipped(1000)
        server.send(conn, after_ms=1000)
    gaps = server.of(ClientUnrecorded)
    assert len(gaps) < 70
    assert not any(gap.is_over for gap in gaps)
