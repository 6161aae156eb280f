"""The image's `zkCli.sh` prints what Apache's prints for the same commands."""

import os
import random
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from kazoo.client import KazooClient

from tools.harness.ensemble import ROOT, Ensemble, ours

pytestmark = pytest.mark.interop

APACHE = ["/usr/share/zookeeper/bin/zkCli.sh", "-waitforconnection"]
STAND_IN = [sys.executable, "-m", "node.image.tools", "zkCli.sh"]
GETTING_STARTED = [
    *("help", "ls /", "create /zk_test my_data", "ls /", "get /zk_test"),
    *("set /zk_test junk", "get /zk_test", "delete /zk_test", "ls /"),
]
OPTIONS = [
    *("create /a 'x y'", "create /a/b", "create /a/c", "create -s /a/c/"),
    *("create /a/b/d", "create /a/b/d/e", "ls -R /a", "ls -R -s /a/c", "ls -s /a"),
    *("get -s /a", "get /a/b -s", "set -s -v 0 /a 1", "stat /a", "sync /a"),
    *("getAcl -s /a", "getAcl /zookeeper/config"),
]
ERRORS = ["set -v 7 /a 2", "delete /a", "create /a", "get a", "getAcl /no", "ls -R /no"]
# Apache prints events on another thread. So only commands that print nothing may fire a
# watch, and `sync` then waits for that thread.
WATCHES = [
    *("get -w /a", "set /a 2", "set /a 3", "sync /"),
    *("ls -R -w /a/b/d", "delete /a/b/d/e", "sync /"),
    *("create /o", "get /o true", "set /o 1", "sync /", "create /o/p"),
    *("ls /o watch", "stat /o/p 1", "delete /o/p", "sync /"),
    *("stat -w /a/c", "ls -w /", "deleteall /a", "sync /", "ls /", "deleteall /a"),
]


def transcript(program: list[str], folder: Path) -> tuple[set[str], list[str]]:
    """Run the session on a new server; return the usages in `help`, and the rest."""
    folder.mkdir()
    with Ensemble(folder, [ours]) as servers:
        output = subprocess.run(
            [*program, "-server", servers.start_alone().address],
            input="\n".join([*GETTING_STARTED, *OPTIONS, *ERRORS, *WATCHES, ""]),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            cwd=ROOT,
            env=os.environ | {"TZ": "UTC"},
            text=True,
            check=False,
        ).stdout
    output = re.sub(r"\w{3} \w{3} \d\d [\d:]{8} UTC \d{4}", "TIME", output)
    output = re.sub(r" zxid: -?\d+", "", output)  # in the events of 3.9
    lines = output.splitlines()
    usages = {line.strip() for line in lines if line.startswith("\t")}
    return usages, lines[lines.index("[zookeeper]") :]


def test_stand_in_prints_what_apache_zkcli_prints(tmp_path: Path) -> None:
    apache_usages, expected = transcript(APACHE, tmp_path / "apache")
    usages, actual = transcript(STAND_IN, tmp_path / "ours")
    assert actual == expected
    assert actual.count("WATCHER::") == 9
    assert usages - apache_usages == {  # these have fewer options
        "create [-s] [-e] path [data]",
        "deleteall path",
    }


class Shell:
    """A running zkCli, and the lines that it has printed about watches and errors."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process
        self.seen: list[str] = []

    def type(self, *lines: str) -> None:
        self.process.stdin.write("".join(f"{line}\n" for line in lines))
        self.process.stdin.flush()

    def until(self, words: str) -> None:
        """Read up to a line with these words."""
        for line in self.process.stdout:
            if line.startswith(("WatchedEvent", "Created", "Not connected", "[")):
                self.seen.append(re.sub(r" zxid: -?\d+", "", line.strip()))
            if words in line:
                return
        raise AssertionError(f"no {words!r} after {self.seen}")


@contextmanager
def shell(program: list[str], *options: str) -> Iterator[Shell]:
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(
        [*program, *options],
        stderr=subprocess.STDOUT,
        cwd=ROOT,
        text=True,
        start_new_session=True,
        **pipes,
    ) as process:
        try:
            yield Shell(process)
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def state_event(state: str) -> str:
    return f"WatchedEvent state:{state} type:None path:null"


@pytest.mark.parametrize("program", [APACHE, STAND_IN], ids=["apache", "ours"])
def test_session_and_watches_outlast_the_leader(program, tmp_path: Path) -> None:
    with Ensemble(tmp_path, [ours] * 3) as servers:
        leader = servers.start(1, 2, 3)
        follower = servers.followers()[0]
        with shell(program, "-server", follower.address) as cli:
            cli.type("create /fired", "get -w /fired", "set /fired 1", "create /data")
            cli.type("get -w /data", "stat -w /new", "create /dir", "ls -w /dir")
            cli.type("sync /", "create -e /mine")
            cli.until("Created /mine")
            cli.seen.clear()
            leader.stop()
            cli.until("SyncConnected type:None")
            cli.type("set /fired 2", "set /data 1", "create /new", "create /dir/a")
            cli.until("NodeChildrenChanged")
            cli.type("ls /")
            cli.until("zookeeper]")

            # What changes while the shell has no server is reported afterwards.
            cli.type("get -w /data", "create /ready")
            cli.until("Created /ready")
            servers.start(leader.sid)
            follower.stop()
            cli.until("Disconnected")
            other = KazooClient(servers.hosts)
            other.start()
            other.retry(other.set, "/data", b"missed")
            other.stop()
            other.close()
            follower.start()
            cli.until("NodeDataChanged")
    assert [line for line in cli.seen if not line.startswith("Created")] == [
        state_event("Disconnected"),
        state_event("SyncConnected"),
        "WatchedEvent state:SyncConnected type:NodeDataChanged path:/data",
        "WatchedEvent state:SyncConnected type:NodeCreated path:/new",
        "WatchedEvent state:SyncConnected type:NodeChildrenChanged path:/dir",
        "[data, dir, fired, mine, new, zookeeper]",
        state_event("Disconnected"),
        state_event("SyncConnected"),
        "WatchedEvent state:SyncConnected type:NodeDataChanged path:/data",
    ]


@pytest.mark.parametrize("program", [APACHE, STAND_IN], ids=["apache", "ours"])
def test_an_expired_session_is_reported_and_not_replaced(program, tmp_path) -> None:
    with Ensemble(tmp_path, [ours]) as servers:
        server = servers.start_alone()
        with shell(program, "-server", server.address, "-timeout", "4000") as cli:
            cli.type("create -e /mine")
            cli.until("Created /mine")
            cli.seen.clear()
            os.killpg(cli.process.pid, signal.SIGSTOP)
            servers.wait_for(lambda: "Expiring session" in server.log(), "the expiry")
            os.killpg(cli.process.pid, signal.SIGCONT)
            cli.until("Expired")
            cli.type("ls /")
            cli.until("Not connected")
    assert cli.seen == [
        state_event("Disconnected"),
        state_event("Expired"),
        "Not connected",
    ]


def change_at_random(client: KazooClient, paths: list[str], rng: random.Random) -> None:
    """Create, change, delete or recreate some of the znodes, or their children."""
    for path in rng.choices(paths, k=len(paths)):
        if not client.exists(path):
            client.create(path)
        elif rng.random() < 0.5:
            client.delete(path, recursive=True)
        elif rng.random() < 0.5:
            client.set(path, b"changed")
        else:
            client.create(f"{path}/child", sequence=True)


@contextmanager
def kazoo_client(address: str) -> Iterator[KazooClient]:
    client = KazooClient(address)
    client.start()
    try:
        yield client
    finally:
        client.stop()
        client.close()


def events_so_far(cli: Shell, marker: str) -> list[str]:
    """Return the new events, sorted: Java sets its watches in the order of a hash."""
    cli.type(f"stat -w {marker}", f"create {marker}")
    cli.until(f"NodeCreated path:{marker}")
    events = [line for line in cli.seen if "path:/w/" in line]
    cli.seen.clear()
    return sorted(events)


@pytest.mark.full(in_system=["few-1"])
@pytest.mark.long(in_full=["many-1", "*-2"])
@pytest.mark.parametrize("seed", range(1, 9))
@pytest.mark.parametrize("padding_bytes", [0, 1_500_000], ids=["few", "many"])
def test_reconnection_reports_the_same_events_as_apache(padding_bytes, seed, tmp_path):
    """Both shells set the same watches; with many, they exceed one request's 1 MB."""
    rng = random.Random(seed)
    paths = [f"/w/{number}" for number in range(24)]
    long_paths = [f"/w/{n}{'x' * 2000}" for n in range(padding_bytes // 2000)]
    with Ensemble(tmp_path, [ours]) as servers, ExitStack() as stack:
        server = servers.start_alone()
        with kazoo_client(server.address) as client:
            for path in [*paths[::2], *long_paths]:
                client.create(path, makepath=True)
        options = ("-server", server.address, "-timeout", "40000")
        shells = [stack.enter_context(shell(x, *options)) for x in (APACHE, STAND_IN)]
        for number in range(2):
            commands = rng.choices(["get", "ls", "stat"], k=60)
            lines = [f"{command} -w {rng.choice(paths)}" for command in commands]
            for index, cli in enumerate(shells):
                # The shell's output is not read meanwhile, and must fit the pipe.
                for path in long_paths if number == 0 else []:
                    cli.type(f"ls -w {path}")
                cli.type(*lines)
                assert events_so_far(cli, f"/set-{number}-{index}") == []
                os.killpg(cli.process.pid, signal.SIGSTOP)
            server.stop()
            servers.start_alone()
            with kazoo_client(server.address) as client:
                change_at_random(client, paths + long_paths[::50], rng)
            missed = []
            for index, cli in enumerate(shells):
                os.killpg(cli.process.pid, signal.SIGCONT)
                cli.until("SyncConnected type:None")
                missed.append(events_so_far(cli, f"/missed-{number}-{index}"))
            assert missed[0] == missed[1] != []
            with kazoo_client(server.address) as client:
                change_at_random(client, paths + long_paths[::50], rng)
            later = [
                events_so_far(cli, f"/later-{number}-{index}")
                for index, cli in enumerate(shells)
            ]
            assert later[0] == later[1]
