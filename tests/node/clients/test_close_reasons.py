"""A connection that the server closes is not blamed on the client."""

import pytest

from labctl.base.i18n.text import LANGUAGES, text
from labctl.core.events.cluster_state import initial_state
from labctl.core.narration.narrator.narrate import narrate
from labctl.diagnosis.logs.layout import parse
from labctl.diagnosis.logs.templates import recognise
from node.clients.connection import UNSENT_BYTES_MAX
from node.events.events import ClientLost, Record
from node.wire.client import AuthPacket, Op
from node.wire.jute import INT, pack
from node.wording.line import RELEASES, LogContext
from node.wording.say import lines_for
from tools.harness.standalone import Standalone, request

UNKNOWN_LOGIN = request(-4, Op.AUTH, pack(AuthPacket(0, "unknown", b"")))


def sending(chunk):
    return lambda service, conn: service.feed(conn, chunk, 0)


def overflow(service, conn):
    conn.unsent_bytes = UNSENT_BYTES_MAX
    service.state.put(conn, b"x")


def loss_after(action):
    harness = Standalone()
    conn = harness.connect()
    action(harness.service, conn)
    harness.service.disconnect(conn)
    (event,) = [note for note in harness.service.notes if isinstance(note, ClientLost)]
    return event


def narrated(event, lang):
    record = Record("1.a.1", "lab", 1, "a", 1, 0, (), "service.py:1", event)
    return text(narrate(initial_state((1,), ()), record).why, lang)


def logged(event, release):
    (line,) = lines_for(LogContext(release, 1, "127.0.0.1:2181"), event)
    return line


def test_oversized_request_is_reported_with_its_length_and_the_limit():
    event = loss_after(sending(INT.pack(1_100_000)))

    for release in RELEASES:
        line = logged(event, release)
        assert "Len error" in line.trace
        assert "length of 1100000" in line.trace
        assert "jute.maxbuffer=1048575" in line.trace
    for lang in LANGUAGES:
        for part in ("1100000", "jute.maxbuffer", "1048575"):
            assert part in narrated(event, lang)


@pytest.mark.parametrize(
    ("why", "action"),
    [
        ("malformed", sending(INT.pack(-1))),
        ("malformed", sending(request(-4, Op.AUTH, b""))),
        ("login-refused", sending(UNKNOWN_LOGIN)),
        ("unimplemented", sending(request(1, 999, b""))),
        ("unread-replies", overflow),
        ("not-serving", lambda service, _conn: service.stop()),
        ("moved", lambda service, conn: service.close_moved_sessions([conn.session])),
    ],
)
def test_server_says_why_it_closed_a_connection(why, action):
    event = loss_after(action)

    for release in RELEASES:
        message = logged(event, release).message
        assert message.startswith("Closed socket connection for client")
        assert message.endswith(why)
        head = "2026-11-22 07:44:42,818 - INFO  [main:NIOServerCnxn@1]"
        assert recognise(parse(f"{head} - {message}"))
    for lang in LANGUAGES:
        assert narrated(event, lang) not in (why, narrated(ClientLost(1, "a"), lang))


def test_connection_that_the_client_closed_is_logged_as_such():
    event = loss_after(lambda _service, _conn: None)

    assert "Unable to read additional data" in logged(event, RELEASES[-1]).message
