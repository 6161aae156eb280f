"""Four-letter words and admin commands give the same responses as Java."""

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from node.admin.commands import Commands
from node.admin.connections import cons_line
from node.admin.metrics import Metrics
from node.admin.view import NOT_SERVING, View
from node.admin.words import FourLetterWords
from node.config.config import read_config
from node.events.events import SlowSync
from node.wire.client import Op, Xid
from tools.harness.client_messages import read_request
from tools.harness.standalone import Standalone

Query = Callable[..., View]


@pytest.fixture
def run_query(tmp_path: Path) -> Query:
    """Return a function that builds a server's admin view from a zoo.cfg."""

    def view(*lines: str) -> View:
        text = "\n".join([f"dataDir={tmp_path}", *lines])
        service = Standalone().service
        empty_disk = SimpleNamespace(names=tuple, size=int)
        node: Any = SimpleNamespace(
            config=read_config("zoo.cfg", text),
            service=service,
            peer=SimpleNamespace(leader=None),
            metrics=Metrics(),
            disks=(empty_disk, empty_disk),
            started_ms=0,
            now_ms=lambda: 5,
        )
        return View(node)

    return view


@pytest.mark.parametrize(
    ("lines", "answered"),
    [
        ([], {"srvr"}),
        (["4lw.commands.whitelist=ruok"], {"ruok", "srvr"}),
        (["readonlymode.enabled=true"], {"isro", "srvr"}),
        (
            ["4lw.commands.whitelist=ruok, stat", "readonlymode.enabled=true"],
            {"isro", "ruok", "srvr", "stat"},
        ),
    ],
)
def test_four_letter_word_whitelist_always_allows_built_in_commands(
    run_query: Query, lines: list[str], answered: set[str]
) -> None:
    words = FourLetterWords(run_query(*lines))
    for word in ("isro", "ruok", "srvr", "stat"):
        refusal = f"{word} is not executed because it is not in the whitelist.\n"
        assert (words.answer(word) == refusal.encode()) is (word not in answered)


def test_srvr_and_stat_report_read_only_mode(run_query: Query) -> None:
    view = run_query("readonlymode.enabled=true", "4lw.commands.whitelist=stat")
    words = FourLetterWords(view)
    assert b"READ-ONLY" not in words.answer("srvr")
    view.node.service.start(read_only=True)
    for word in ("srvr", "stat"):
        second = words.answer(word).decode().splitlines()[1]
        assert second == "READ-ONLY mode; serving only read-only clients"


@pytest.mark.parametrize(
    ("name", "first"),
    [
        ("isro", "is_read_only"),
        ("is_read_only", "is_read_only"),
        ("ruok", "ruok"),
        ("stmk", "set_trace_mask"),  # refused, by the command itself
        ("lead", "leader"),
        ("nosuch", "nosuch"),
    ],
)
def test_alias_response_uses_the_primary_command_name(
    run_query: Query, name: str, first: str
) -> None:
    assert Commands(run_query()).run(name, {})["command"] == first


def test_ping_does_not_overwrite_the_last_cxid_in_cons() -> None:
    harness = Standalone()
    conn = harness.connect()
    harness.ask(conn, Op.EXISTS, read_request("/"), xid=5)
    harness.ask(conn, Op.PING, xid=Xid.PING)
    line = cons_line(conn, 0, 0)
    assert "lop=PING" in line
    assert "lcxid=0x5," in line


def test_srvr_reports_slow_fsyncs_and_read_only_mode(run_query: Query) -> None:
    view = run_query()
    commands = Commands(view)
    text = commands.run("srvr", {})
    assert not text["read_only"]
    assert text["server_stats"]["fsync_threshold_exceed_count"] == 0
    view.node.service.start(read_only=True)
    view.node.metrics.record(SlowSync(2000), 0)
    text = commands.run("srvr", {})
    assert text["read_only"]
    assert text["server_stats"]["fsync_threshold_exceed_count"] == 1


def test_commands_report_an_error_when_not_serving(run_query: Query) -> None:
    view = run_query()
    view.node.service.stop()
    commands = Commands(view)
    for name in ("ruok", "lead", "isro"):
        assert commands.run(name, {}) == {"command": name, "error": NOT_SERVING}
    assert commands.run("gtmk", {})["error"] is None
