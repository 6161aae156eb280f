"""The work of client operations grows linearly with their number."""

from collections.abc import Callable

import pytest

from node.clients.connection import Connection
from node.storage.snapshot import file_chunks, load_file
from node.tree.forecast import digest_after
from node.wire.client import (
    ACL,
    AddWatchRequest,
    CreateRequest,
    DeleteRequest,
    Id,
    Op,
    SetWatches,
)
from node.wire.jute import pack, ustring_bytes
from tests.unit.clients.asking import create, read_request, set_data
from tests.unit.clients.preparing import multi
from tests.unit.clients.standalone import SETTINGS, Standalone, request
from tests.unit.effort import effort

GROWTH_MAX = 12  # work for 10 times the size, with slack for containers that double
Work = Callable[[], object]


class PopulatedServer(Standalone):
    """A server whose client has created this many znodes under /p."""

    def __init__(self, count: int, flags: int = 0) -> None:
        super().__init__(SETTINGS._replace(max_client_cnxns=0, audit_user="me"))
        self.client = self.connect()
        self.ask(self.client, Op.CREATE, create("/p"))
        self.paths = [f"/p/{number:04}" for number in range(count)]
        for path in self.paths:
            self.ask(self.client, Op.CREATE, create(path, b"", flags))
        self.service.notes.clear()
        self.client.out.clear()

    def watch(self, client: Connection) -> None:
        for path in self.paths:
            self.ask(client, Op.GET_DATA, read_request(path, watch=True))

    def together(self, op: int, bodies: list[bytes]) -> Work:
        """Return the cost of requests that arrive together, as one batch."""

        def work() -> None:
            for body in bodies:
                self.service.feed(self.client, request(1, op, body), 0)
            self.service.deliver(self.prepare(), 0)
            self.preparer.committed(self.zxid)

        return work


def end_of_a_session(count: int) -> Work:
    server = PopulatedServer(count, flags=1)
    server.watch(server.connect())
    return lambda: server.ask(server.client, Op.CLOSE_SESSION)


def digest_behind_the_end_of_a_session(count: int) -> Work:
    server = PopulatedServer(count, flags=1)
    server.service.feed(server.client, request(1, Op.CLOSE_SESSION), 0)
    entries, changing = server.prepare(), server.preparer.changing()
    return lambda: digest_after(server.tree, changing, entries)


def children_made(count: int) -> Work:
    server = PopulatedServer(0)
    return server.together(Op.CREATE, [create(f"/p/{n}") for n in range(count)])


def children_deleted(count: int) -> Work:
    server = PopulatedServer(count)
    deletes = [pack(DeleteRequest(path, -1)) for path in server.paths]
    return server.together(Op.DELETE, deletes)


def children_listed(count: int) -> Work:
    server = PopulatedServer(count)
    return lambda: server.ask(server.client, Op.GET_CHILDREN2, read_request("/p"))


def ephemerals_listed(count: int) -> Work:
    server = PopulatedServer(count, flags=1)
    return lambda: server.ask(server.client, Op.GET_EPHEMERALS, ustring_bytes(""))


def a_multi(count: int) -> Work:
    server = PopulatedServer(count)
    body = multi(*((Op.DELETE, DeleteRequest(path, -1)) for path in server.paths))
    return lambda: server.ask(server.client, Op.MULTI, body)


def a_multi_that_is_refused(count: int) -> Work:
    server = PopulatedServer(count)
    deletes = (DeleteRequest(path, -1) for path in (*server.paths, "/none"))
    body = multi(*((Op.DELETE, item) for item in deletes))
    return lambda: server.ask(server.client, Op.MULTI, body)


def watches_left(count: int) -> Work:
    server = PopulatedServer(count)
    return lambda: server.watch(server.client)


def watches_left_again(count: int) -> Work:
    server = PopulatedServer(count)
    body = pack(SetWatches(1 << 40, tuple(server.paths), (), ()))
    return lambda: server.ask(server.client, Op.SET_WATCHES, body)


def watches_forgotten(count: int) -> Work:
    server = PopulatedServer(count)
    server.watch(server.client)
    return lambda: server.service.disconnect(server.client)


def watchers_told(count: int) -> Work:
    server = PopulatedServer(1)
    for _ in range(count):
        server.ask(server.connect(), Op.ADD_WATCH, pack(AddWatchRequest("/p", 1)))
    return lambda: server.ask(server.client, Op.SET_DATA, set_data("/p/0000"))


def lists(count: int) -> Work:
    server = PopulatedServer(0)
    bodies = [
        pack(CreateRequest(f"/p/{n}", b"", (ACL(31, Id("ip", f"10.0.0.{n}")),), 0))
        for n in range(count)
    ]
    return server.together(Op.CREATE, bodies)


def sessions(count: int) -> Work:
    server = PopulatedServer(0)
    return lambda: [server.connect() for _ in range(count)]


def sessions_that_expire(count: int) -> Work:
    server = PopulatedServer(0)
    for _ in range(count):
        server.connect()
    return lambda: [*iter(lambda: server.tracker.expired(1 << 40, 16), [])]


def a_snapshot(count: int) -> Work:
    server = PopulatedServer(count)
    return lambda: load_file(b"".join(file_chunks(server.tree, 1)))


@pytest.mark.parametrize(
    ("build_workload", "many"),
    [
        *((end_of_a_session, 1000), (a_multi, 1000)),  # lists grow there
        *(
            (build_workload, 200)
            for build_workload in (
                *(digest_behind_the_end_of_a_session, sessions, sessions_that_expire),
                *(children_made, children_deleted, children_listed, ephemerals_listed),
                *(a_multi_that_is_refused, watches_left, watches_left_again),
                *(watches_forgotten, watchers_told, lists, a_snapshot),
            )
        ),
    ],
)
def test_work_scales_linearly_with_load(
    build_workload: Callable[[int], Work], many: int
) -> None:
    tenth, full_effort = (
        effort(build_workload(many // 10)),
        effort(build_workload(many)),
    )
    assert full_effort.calls <= GROWTH_MAX * tenth.calls
    assert full_effort.copied <= GROWTH_MAX * tenth.copied
