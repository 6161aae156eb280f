"""Tests the examples in docs/guides/client-faults.md, and `--zk-lose-replies`."""

import re
import subprocess
import sys
from pathlib import Path

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

from labctl.api.fault import FaultNotFiredError
from labctl.base.errors import LabError
from labctl.testing.lab import ZooKeeperLab
from tests.docs.examples import documented_lines, words
from tests.support.messages import pattern_of, says

pytestmark = pytest.mark.e2e

GUIDES_DIR = Path(__file__).resolve().parents[2] / "docs" / "guides"
FILE = re.compile(r"^```python\n(# (\S+\.py)\n.*?)^```$", re.MULTILINE | re.DOTALL)


def examples(page="client-faults.md"):
    text = (GUIDES_DIR / page).read_text("utf-8")
    return {name: source for source, name in FILE.findall(text)}


def run_pytest(folder, files, *args):
    for name, source in files.items():
        (folder / name).write_text(source)
    command = [sys.executable, "-m", "pytest", "-v", "-p", "no:cacheprovider", *args]
    result = subprocess.run(
        command, cwd=folder, capture_output=True, text=True, check=False
    )
    return result.stdout


def test_guide_examples_are_short_and_the_same_in_english_and_chinese():
    assert examples() == examples("client-faults.zh.md")
    for source in examples().values():
        assert source.count("\n") < 20
        assert "sleep" not in source


@pytest.mark.slow
def test_buggy_examples_fail_with_a_timeline_and_fixed_ones_pass(tmp_path):
    output = run_pytest(tmp_path, examples())
    for name in ("lock", "election", "counter"):
        assert f"test_{name}[wrong] FAILED" in output
        assert f"test_{name}[right] PASSED" in output
    assert "3 failed, 4 passed" in output
    assert "create -s /hits/n- → n-0000000001" in output
    page = Path(re.findall(r"\S+\.html", output)[0])
    assert says(output, "testing.page", path=str(page))
    assert "<html" in page.read_text("utf-8")


@pytest.mark.slow
def test_dropping_each_reply_in_turn_exposes_an_unsafe_retry(tmp_path):
    source = examples()["test_counter.py"]
    source_without_fault = source.replace(
        'zookeeper_lab.lose_reply(path="/hits/*"), ', ""
    )
    files = {
        "conftest.py": examples()["conftest.py"],
        "test_hits.py": source_without_fault,
    }
    each_reply_args, one_reply_args = (
        words(line)[1:] for line in documented_lines("lose_replies")
    )
    output = run_pytest(tmp_path, files, *each_reply_args)
    assert "test_counter[right] PASSED" in output
    assert says(output, "testing.lost-reply", number=2, writes=2)
    assert "1 failed, 1 passed" in run_pytest(tmp_path, files, *one_reply_args)


CUSTOM_FIXTURE_SOURCE = """
import pytest
from kazoo.client import KazooClient
from labctl.testing.lab import ZooKeeperLab

@pytest.fixture
def ensemble():
    with ZooKeeperLab(nodes=3, runtime="process") as lab:
        yield lab

def test_create(ensemble):
    client = KazooClient(ensemble.connection)
    client.start()
    try:
        client.create("/once")
        ensemble.expire(client)
    finally:
        client.stop()
"""


@pytest.mark.slow
def test_lose_replies_option_works_with_a_user_defined_fixture(tmp_path):
    output = run_pytest(
        tmp_path, {"test_own.py": CUSTOM_FIXTURE_SOURCE}, "--zk-lose-replies"
    )
    assert says(output, "testing.lost-reply", number=1, writes=1)


LOCK_THAT_STARTS_OVER = """
from contextlib import suppress
from kazoo.exceptions import ConnectionLoss

def test_lock(clients):
    client = clients[0]
    client.retry(client.exists, "/")
    for attempt in range(2):
        with suppress(ConnectionLoss):
            client.create(f"/turn-{attempt}")
        with suppress(ConnectionLoss):
            assert len(client.get_children("/")) == 2  # with /zookeeper
            return

def test_safe(clients):
    clients[0].retry(clients[0].exists, "/")

def test_without_a_lab():
    pass
"""


@pytest.mark.slow
@pytest.mark.full
def test_replies_to_reads_are_lost_only_on_request(tmp_path):
    files = {
        "conftest.py": examples()["conftest.py"],
        "test_lock.py": LOCK_THAT_STARTS_OVER,
    }
    assert "3 passed" in run_pytest(tmp_path, files, "--zk-lose-replies")
    output = run_pytest(tmp_path, files, "--zk-lose-replies", "--zk-lose-op=read")
    assert "1 failed, 2 passed in" in output  # and no warning
    command = re.findall(r"pytest \S+ --zk-lose-reply=[ \w=-]+", output)[0]
    assert says(output, "testing.lost-reply.read", number=2, command=command)
    assert "1 failed" in run_pytest(tmp_path, files, *words(command)[1:])


def test_cut_route_stops_new_sessions_of_its_program_only():
    with ZooKeeperLab(runtime="process") as lab:
        route, other_route = lab.route(), lab.route()
        client = KazooClient(route.connection_to(1), timeout=1)
        other = KazooClient(other_route.connection)
        try:
            route.cut()
            connected = client.start_async()
            other.start()
            other.create("/a")
            assert not connected.is_set()
            lab.heal()
            assert connected.wait(60)
            assert client.retry(client.sync, "/a") == "/a"
        finally:
            for each in (client, other):
                each.stop()
                each.close()
    with pytest.raises(LabError):
        route.cut()


def test_fixture_reports_typos_and_unfired_faults_and_faults_outlast_restarts():
    with (
        pytest.raises(LabError, match=pattern_of("testing.setting", near="tickTime")),
        ZooKeeperLab(runtime="process", settings={"tickTme": 1}),
    ):
        pass
    with ZooKeeperLab(runtime="process") as lab:
        with pytest.raises(FaultNotFiredError), lab.lose_reply(path="/never"):
            pass
        fault = lab.lose_reply()
        lab.kill("all", wait=False)
        lab.start()
        client = KazooClient(lab.connection)
        client.start()
        with pytest.raises(ConnectionLoss):
            client.create("/once")
        fault.wait()
        lab.restart("follower:1")
        client.retry(client.create, "/job-", sequence=True)
        assert len(client.retry(client.get_children, "/")) == 3
        client.stop()
        client.close()
