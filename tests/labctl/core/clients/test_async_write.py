"""`do --async` holds its session as requested; `wait no-sessions` sees it end."""

import asyncio
import math
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import TIMED_OUT, USAGE, LabError
from labctl.core.clients import do, unawaited_write
from labctl.core.clients.background import (
    OPEN,
    SEND_REQUESTED,
    SENT,
    running,
    set_stage,
    status_file,
)
from labctl.core.clients.unawaited_write import WriteSpec, run_writer
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import execute
from labctl.core.execution.parser import parse
from labctl.core.operations.wait import wait

FOREVER_S = 3600.0  # nothing below waits so long


class FakeAdminServers:
    """Fake AdminServers that return a scripted sequence of session lists."""

    def __init__(self, *session_ids_per_query: tuple[int, ...]) -> None:
        self.dumps = list(session_ids_per_query)
        self.query_count = 0

    def fetch_json(self, _sid: int, name: str) -> dict[str, Any]:
        if name == "cons":
            return {"connections": []}
        self.query_count += 1
        ids = self.dumps.pop(0) if len(self.dumps) > 1 else self.dumps[0]
        return {
            "session_id_to_timeout_ms": dict.fromkeys(map(str, ids), 4000),
            "session_id_to_ephemeral_paths": {},
        }


def lab(admin: FakeAdminServers) -> Any:
    messages: list[str] = []
    return SimpleNamespace(
        admin=admin,
        topology=SimpleNamespace(sids=(1,)),
        look=lambda: (),
        changed_rule=lambda: None,
        console=SimpleNamespace(print=lambda phrase: messages.append(phrase.key)),
        said=messages,
    )


def test_wait_no_sessions_polls_until_the_last_session_ends(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    pauses: list[float] = []
    monkeypatch.setattr("labctl.base.system.clock.sleep", pauses.append)
    admin = FakeAdminServers((7, 8), (8,), ())
    fake_lab = lab(admin)
    wait(fake_lab, "no-sessions", FOREVER_S)
    assert (admin.query_count, len(pauses)) == (3, 2)
    assert fake_lab.said == ["wait.yes.no-sessions"]


def test_wait_no_sessions_times_out_if_a_session_remains() -> None:
    with pytest.raises(LabError) as excinfo:
        wait(lab(FakeAdminServers((7,))), "no-sessions", -1.0)
    assert (excinfo.value.code, excinfo.value.message.key) == (TIMED_OUT, "wait.no")
    assert excinfo.value.message.params["condition"] == "no-sessions"


class Client:
    """A fake client that connects at once; its timeout is not the requested one."""

    session, timeout_ms = 0x77, 40_000
    writer: object = "connected"
    closed = False

    def __init__(self, *_: object) -> None:
        self.addresses: list[object] = []

    async def connect(self) -> None:
        """Do nothing: the client is always connected."""

    async def close(self) -> None:
        Client.closed = True


def reported_stages(
    monkeypatch: pytest.MonkeyPatch, folder: Path, keep_session: Any, after_s: float
) -> list[str]:
    """Return the session and stages that an unanswered async write reports."""

    async def send(*_: object) -> None:
        await asyncio.sleep(FOREVER_S)

    fake_lab = SimpleNamespace(folder=folder, topology=SimpleNamespace(nodes=()))
    monkeypatch.setattr(unawaited_write, "open_lab", lambda *_: fake_lab)
    monkeypatch.setattr(unawaited_write, "addresses", lambda *_: [])
    monkeypatch.setattr(unawaited_write, "Client", Client)
    monkeypatch.setattr(unawaited_write, "_keep_alive", keep_session)
    monkeypatch.setattr(unawaited_write, "_send", send)
    reports: list[str] = []

    def report(path: Path, stage: str, **kwargs: str) -> None:
        reports.append(kwargs.get("session", stage))
        set_stage(path, stage, **kwargs)

    monkeypatch.setattr(unawaited_write, "set_stage", report)
    asyncio.run(run_writer(WriteSpec("x", "create /a 1", 1, 6000, after_s, 60.0), "a"))
    return reports


@pytest.mark.parametrize("after_s", [math.inf, 0.0, 3.0])
def test_async_session_is_held_for_the_requested_time(
    after_s: float, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    sessions: list[tuple[float, str, bool]] = []

    async def keep_session(_client: object, condition: Any, seconds: float) -> bool:
        (writer_process,) = running(tmp_path)
        sessions.append((seconds, writer_process.stage, condition()))
        return True

    messages = reported_stages(monkeypatch, tmp_path, keep_session, after_s)
    assert messages == ["0x77", SENT]
    before = OPEN if math.isinf(after_s) else SEND_REQUESTED
    assert sessions == [
        (after_s, before, True),  # until it is asked for, or its time has come
        (math.inf, before, False),  # until there is a connection
        (60.0, SENT, True),
    ]
    assert Client.closed
    (writer_process,) = running(tmp_path)  # we still run; else its file would go now
    assert writer_process.stage == SENT, "`send` can read it, however short the hold"


@pytest.mark.parametrize("expired", [0, 1])
def test_nothing_is_sent_once_the_session_has_expired(
    expired: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    answers = [True] * expired + [False]

    async def keep_session(*_: object) -> bool:
        return answers.pop(0)

    messages = reported_stages(monkeypatch, tmp_path, keep_session, math.inf)
    assert messages == ["0x77"]
    assert running(tmp_path) == []


@pytest.mark.parametrize(
    ("last", "error_keys"), [(SENT, []), (None, ["data.send.ended"])]
)
def test_send_reports_success_only_after_the_write_is_sent(
    last: str | None,
    error_keys: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    fake_lab = lab(FakeAdminServers(()))
    fake_lab.console = Console("en")
    fake_lab.folder, fake_lab.record_command = tmp_path, lambda *_: None
    with status_file(tmp_path, "async", "create /a 1") as path:
        set_stage(path, OPEN)

        def advance_helper(_seconds: float) -> None:
            if last is None:
                path.unlink()
            else:
                set_stage(path, last)

        monkeypatch.setattr("labctl.base.system.clock.sleep", advance_helper)
        try:
            do.send(fake_lab)
        except LabError as refused:
            fake_lab.said.append(refused.message.key)
    assert fake_lab.said == error_keys
    assert ("Sent: create /a 1" in capsys.readouterr().out) == (last == SENT)


def test_async_write_does_not_replace_its_expired_session() -> None:
    class ExpiredClient(Client):
        writer = None
        was_closed = False

        async def connect(self) -> None:
            """Get a new session, because the old one has expired."""
            self.session, self.writer = 0x78, object()

        async def close_session(self) -> None:
            """Record that the session was closed."""
            self.was_closed = True

    client: Any = ExpiredClient()
    assert not asyncio.run(unawaited_write._keep_alive(client, lambda: True, FOREVER_S))
    assert client.was_closed


def test_keep_alive_gives_up_when_no_server_is_reachable(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(unawaited_write, "_GIVE_UP_AFTER_S", -1.0)
    client: Any = Client()
    client.writer = None
    assert not asyncio.run(unawaited_write._keep_alive(client, lambda: True, FOREVER_S))


@pytest.mark.parametrize(
    ("after_s", "hold_s", "recorded"),
    [
        (math.inf, 60.0, ("--later", "--session-timeout", "6s", "--hold", "60s")),
        (math.inf, 6.0, ("--later", "--session-timeout", "6s")),
        (3.0, 6.0, ("--after", "3s", "--session-timeout", "6s")),
    ],
)
def test_async_command_is_recorded_with_its_options(
    after_s: float,
    hold_s: float,
    recorded: tuple[str, ...],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    commands: list[list[str]] = []
    specs: list[WriteSpec] = []
    fake_lab: Any = SimpleNamespace(
        topology=SimpleNamespace(lab="x"),
        folder=Path(),
        record_command=lambda _verb, words, _nodes: commands.append(words),
        console=Console("en"),
    )
    monkeypatch.setattr(do, "select_nodes", lambda *_: [1])
    monkeypatch.setattr(do, "_session_of", lambda *_: "0x77")

    def fake_start_writer(spec: WriteSpec, _name: str) -> Any:
        specs.append(spec)
        return SimpleNamespace(pid=1)

    monkeypatch.setattr(do, "start_writer", fake_start_writer)
    options = do.DoOptions(["create /a 1"], "1", 6000)
    do.do_async(fake_lab, options, hold_s, after_s)
    assert commands == [["--async", *recorded, "create /a 1"]]
    assert specs == [WriteSpec("x", "create /a 1", 1, 6000, after_s, hold_s)]


@pytest.mark.parametrize("option", [("--hold", "5s"), ("--later",), ("--after", "3s")])
def test_async_only_option_is_rejected_without_async(option: tuple[str, ...]) -> None:
    words = ["do", *option, "get /a"]
    error = execute(parse(words), Caller()).error
    assert (error.code, error.message.key) == (USAGE, "data.async.only")
