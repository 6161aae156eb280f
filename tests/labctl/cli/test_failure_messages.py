"""A failure is blamed only on what caused it."""

import asyncio
from functools import partial
from types import SimpleNamespace as Stub

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.core.clients import tree
from labctl.core.clients.client import ConnectionLost
from labctl.core.clients.endpoints import with_timeout
from labctl.core.clients.history import ZnodeStat
from labctl.core.lab import open_lab as lab
from labctl.core.runtimes.base import DOWN, NodeRun
from labctl.core.runtimes.exits import exit_cause
from tests.support.desk import Desk
from tests.support.failing_disk import FailingDisk

INFO = "2026-01-01 00:00:00,101 [myid:1] - INFO  [main:QuorumPeer@200] - FOLLOWING"
ERROR = INFO.replace("INFO ", "ERROR")


@pytest.mark.parametrize(
    ("line", "code", "cause"),
    [
        (INFO, 10, "it could not write to its disk"),
        (INFO, None, "its log does not end with an error"),
        (ERROR, 10, ERROR),
    ],
)
def test_a_routine_log_line_is_not_the_cause_of_an_exit(line, code, cause, tmp_path):
    run = NodeRun(DOWN, exit_code=code)
    runtime = Stub(
        last_output=lambda _: line,
        process_state=lambda _: run,
        node_folder=lambda _: tmp_path,
    )
    assert text(exit_cause(runtime, 1), "en") == cause


def test_the_full_disk_is_that_of_the_node_that_exited(tmp_path, monkeypatch):
    monkeypatch.setattr(lab, "disk_usage", lambda _: Stub(free=0))
    views = []
    for name, up, serving in (("1", True, True), ("2", True, False), ("3", 0, False)):
        (tmp_path / name).mkdir()
        views.append(Stub(node=Stub(data_dir=tmp_path / name), up=up, serving=serving))
    open_lab = Stub(topology=Stub(runtime="process"), suffix="")
    assert lab.OpenLab.full_disk(open_lab, views).params["folder"] == tmp_path / "3"


def test_a_full_disk_is_not_an_interruption(tmp_path):
    desk = Desk(tmp_path / "desk")
    with FailingDisk(desk.folder, 3, stays_full=True).installed():
        errors = desk.run("up").err
    assert "the command failed" in errors
    assert "interrupted" not in errors


@pytest.mark.parametrize("failure", [TimeoutError, ConnectionLost])
@pytest.mark.parametrize("writes", [False, True])
def test_only_a_write_may_have_taken_effect(failure, writes):
    async def reply():
        raise failure

    with pytest.raises(LabError) as caught:
        asyncio.run(with_timeout(reply(), [1], writes=writes))
    assert ("a write" in str(caught.value)) == writes


def test_a_tree_walk_limits_each_reply_and_not_their_sum(monkeypatch):
    names = [f"n{number}" for number in range(20)]

    server = asyncio.Lock()

    async def answer(path):
        async with server:
            loop.time = partial(float, loop.time() + 4)  # each reply takes 4 s
            for _ in range(3):
                await asyncio.sleep(0)  # let the timers that are due fire
        stat = ZnodeStat(*[0] * 7)._replace(num_children=20 * (path == "/"))
        return Stub(path=path, zxid=1, err=0, stat=stat, value="", names=names)

    async def send(_kind, path):
        return asyncio.create_task(answer(path))

    def run_in_session(_lab, _sids, work):
        return loop.run_until_complete(work(Stub(send=send)))

    monkeypatch.setattr(tree, "select_nodes", lambda *_: (1,))
    monkeypatch.setattr(tree, "inspect_znodes", lambda *_, **__: None)
    monkeypatch.setattr(tree, "run_in_session", run_in_session)
    with asyncio.Runner() as runner:
        loop = runner.get_loop()
        assert len(tree.fetch(None, None, "/").znodes) == 21
