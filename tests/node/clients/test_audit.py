"""The audit log's entries, and their protection against forged lines."""

from node.clients.state import ClientSettings
from node.events.login_events import Audited
from node.wire.client import CreateRequest, Op
from node.wire.jute import pack
from node.wording.line import V3_9, LogContext
from node.wording.say import lines_for
from tools.harness.standalone import OPEN_ACL, SETTINGS, Standalone

ROOT = SETTINGS._replace(audit_user="root")


def lines(
    settings: ClientSettings = ROOT, path: str = "/a", flags: int = 0
) -> list[Audited]:
    harness = Standalone(settings)
    conn = harness.connect()
    harness.ask(conn, Op.CREATE, pack(CreateRequest(path, b"", OPEN_ACL, flags)))
    harness.ask(conn, Op.CLOSE_SESSION)
    return [note for note in harness.service.notes if isinstance(note, Audited)]


def test_audit_log_is_off_by_default() -> None:
    assert lines(SETTINGS) == []


def test_ephemeral_cleanup_is_audited_as_the_server_user() -> None:
    create_line, delete_line = lines(flags=1)
    assert (create_line.operation, create_line.znode_type, create_line.users) == (
        *("create", "ephemeral"),
        "127.0.0.1",
    )
    assert (delete_line.znode, delete_line.users, delete_line.ip) == ("/a", "root", "")


def test_znode_path_cannot_forge_an_audit_log_line() -> None:
    (refused,) = lines(path="/a\tresult=success\n")
    (line,) = lines_for(LogContext(V3_9, 1, "x", {}), refused)
    fields = line.message.split("\t")
    assert fields[4:] == [
        *("znode=/aresult=success", "znode_type=persistent", "result=failure")
    ]
