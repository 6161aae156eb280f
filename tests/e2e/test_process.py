"""The node process: startup, startup errors and shutdown."""

import os
import re
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from node.shell.zklog import SOURCE_FILES
from tools.harness.ensemble import free_ports
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


class NodeSetup:
    """A folder with zoo.cfg and myid for one server of three."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ports = free_ports()
        self.peers = [free_ports(), free_ports()]
        (folder / "data").mkdir()
        (folder / "data" / "myid").write_text("1\n")
        self.text = (
            "tickTime=200\ninitLimit=10\nsyncLimit=5\n"
            f"dataDir={folder}/data\nclientPort={self.ports.client}\n"
            f"clientPortAddress=127.0.0.1\nadmin.serverAddress=127.0.0.1\n"
            f"admin.serverPort={self.ports.admin}\n4lw.commands.whitelist=*\n"
            f"server.1=127.0.0.1:{self.ports.quorum}:{self.ports.election}\n"
        )
        for sid, ports in enumerate(self.peers, 2):
            line = f"127.0.0.1:{ports.quorum}:{ports.election}"
            self.text += f"server.{sid}={line}\n"

    @contextmanager
    def running(self, **environment: str) -> Iterator[subprocess.Popen[str]]:
        path = self.folder / "zoo.cfg"
        path.write_text(self.text)
        with (self.folder / "log").open("w") as log:
            process = subprocess.Popen(
                [sys.executable, "-m", "node", str(path)],
                stdout=log,
                stderr=subprocess.PIPE,
                text=True,
                env=os.environ | environment,
            )
        try:
            yield process
        finally:
            process.kill()
            process.wait()
            assert process.stderr is not None
            process.stderr.close()

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def wait_looking(self) -> None:
        wait_for(lambda: "New election. My id =  1" in self.log(), "it looks", self.log)

    def ask(self, word: bytes) -> str:
        with socket.create_connection(("127.0.0.1", self.ports.client), 5) as link:
            link.sendall(word)
            return link.makefile().read()


@pytest.fixture
def setting(tmp_path: Path) -> NodeSetup:
    return NodeSetup(tmp_path)


@pytest.mark.parametrize("loop", ["uvloop", "asyncio"])
def test_lone_node_is_looking_and_exits_cleanly_on_sigterm(
    setting: NodeSetup, loop: str
) -> None:
    with setting.running(QUORUMLAB_LOOP=loop) as process:
        setting.wait_looking()
        assert setting.ask(b"ruok") == "imok"
        refusal = "This ZooKeeper instance is not currently serving requests\n"
        assert setting.ask(b"srvr") == refusal
        process.send_signal(signal.SIGTERM)
        assert process.wait(60) == 0
        assert process.stderr is not None
        assert process.stderr.read() == ""


def test_log_line_numbers_point_to_the_right_source_lines(setting: NodeSetup) -> None:
    with setting.running():
        setting.wait_looking()
        log_text = "Cannot open channel to 3"
        wait_for(lambda: log_text in setting.log(), "it has called 3", setting.log)
    matches = re.findall(r"\[.*?:([\w$]+)@(\d+)\] - (.*)", setting.log())
    assert len(matches) > 8
    for location, number, message in matches:
        lines = [
            Path(file).read_text().splitlines()[int(number) - 1 : int(number)]
            for file in SOURCE_FILES[location]
        ]
        has_log_call = re.search(r"note\(|write_line\(", str(lines))
        assert has_log_call, f"{location}@{number}: {message}: {lines}"


def test_a_busy_admin_port_is_a_warning(setting: NodeSetup) -> None:
    with socket.create_server(("127.0.0.1", setting.ports.admin)), setting.running():
        setting.wait_looking()
        assert "WARN" in setting.log()
        assert "Problem starting AdminServer" in setting.log()


def test_busy_client_port_exits_with_a_one_line_error(setting: NodeSetup) -> None:
    """No data file may change: a Java server, which takes no lock, may be running."""
    partial_snapshot = setting.folder / "data/version-2/snapshot.5.tmp"
    partial_snapshot.parent.mkdir()
    partial_snapshot.touch()
    with (
        socket.create_server(("127.0.0.1", setting.ports.client)),
        setting.running() as process,
    ):
        assert process.wait(60) == 1
        assert process.stderr is not None
        output = process.stderr.read()
    assert output.count("\n") == 1
    assert f"{setting.folder}/zoo.cfg:5: client port" in output
    assert partial_snapshot.exists()


def test_second_instance_exits_without_disturbing_the_first(
    setting: NodeSetup,
) -> None:
    with setting.running() as first:
        setting.wait_looking()
        partial_snapshot = setting.folder / "data/version-2/snapshot.5.tmp"
        partial_snapshot.touch()
        second_process = subprocess.run(
            [sys.executable, "-m", "node", str(setting.folder / "zoo.cfg")],
            capture_output=True,
            text=True,
            check=False,
        )
        assert setting.ask(b"ruok") == "imok"
        assert partial_snapshot.exists()
    assert (second_process.returncode, second_process.stdout) == (3, "")
    location = f"{setting.folder}/zoo.cfg:4: {partial_snapshot.parent}"
    text = f"{location}: a server runs there already: process {first.pid} on "
    assert second_process.stderr.startswith(text)
    assert second_process.stderr.count("\n") == 1


def test_busy_election_port_is_retried_then_exits_with_code_14(
    setting: NodeSetup,
) -> None:
    started_at = time.monotonic()
    with (
        socket.create_server(("127.0.0.1", setting.ports.election)),
        setting.running() as process,
    ):
        assert process.wait(60) == 14
        assert process.stderr is not None
        output = process.stderr.read()
    assert time.monotonic() - started_at > 2
    assert output.count("\n") == 1
    assert f"{setting.folder}/zoo.cfg:10: election port" in output


PROMETHEUS_SETTING = "metricsProvider.className=PrometheusMetricsProvider\n"


def test_busy_metrics_port_exits_with_a_one_line_error(setting: NodeSetup) -> None:
    with socket.create_server(("127.0.0.1", 0)) as port_holder:
        port = port_holder.getsockname()[1]
        setting.text += f"{PROMETHEUS_SETTING}metricsProvider.httpHost=127.0.0.1\n"
        setting.text += f"metricsProvider.httpPort={port}\n"
        with setting.running() as process:
            assert process.wait(60) == 1
            assert process.stderr is not None
            output = process.stderr.read()
    assert output.count("\n") == 1
    assert f"{setting.folder}/zoo.cfg:15: metrics port" in output


def test_prometheus_port_without_h11_is_a_config_error(setting: NodeSetup) -> None:
    (setting.folder / "h11.py").write_text("raise ImportError('no h11')\n")
    setting.text += PROMETHEUS_SETTING
    with setting.running(PYTHONPATH=str(setting.folder)) as process:
        assert process.wait(60) == 2
        assert process.stderr is not None
        output = process.stderr.read()
    assert output.count("\n") == 1
    assert f"{setting.folder}/zoo.cfg:13: the Prometheus port needs h11" in output


@pytest.mark.parametrize(
    ("edit", "error_text"),
    [
        (("server.1=127.0.0.1", "server.1=no.such.host.invalid"), ":10: unknown host"),
        (("server.1=127.0.0.1:", "server.1=127.0.0.1;"), "does not have the form"),
        (("initLimit=10\n", ""), "initLimit is not set"),
        (("server.1", "server.9"), "My id 1 not in the peer list"),
    ],
)
def test_invalid_config_exits_with_one_line_and_code_2(
    setting: NodeSetup, edit: tuple[str, str], error_text: str
) -> None:
    setting.text = setting.text.replace(*edit)
    with setting.running() as process:
        assert process.wait(60) == 2
        assert process.stderr is not None
        output = process.stderr.read()
    assert error_text in output
    assert output.count("\n") == 1
    assert str(setting.folder) in output


def test_error_names_the_missing_myid_file(setting: NodeSetup) -> None:
    (setting.folder / "data" / "myid").unlink()
    with setting.running() as process:
        assert process.wait(60) == 2
        assert process.stderr is not None
        assert "zoo.cfg:4: myid file is missing" in process.stderr.read()


def test_corrupt_log_exits_with_a_one_line_error(setting: NodeSetup) -> None:
    version_dir = setting.folder / "data" / "version-2"
    version_dir.mkdir()
    (version_dir / "log.100000001").write_bytes(b"this is no log")
    with setting.running() as process:
        assert process.wait(60) == 1
        assert process.stderr is not None
        output = process.stderr.read()
    assert "log.100000001" in output
    assert output.count("\n") == 1


def test_election_port_bind_retry_zero_retries_forever(setting: NodeSetup) -> None:
    setting.text += "electionPortBindRetry=0\n"
    port_holder = socket.create_server(("127.0.0.1", setting.ports.election))
    with setting.running() as process:
        with port_holder, pytest.raises(subprocess.TimeoutExpired):
            process.wait(4)  # one with three tries has ended by then
        setting.wait_looking()


@pytest.mark.skipif(sys.platform != "linux", reason="/proc says it")
def test_tcp_keepalive_is_enabled_when_configured(setting: NodeSetup) -> None:
    """Reads /proc/net/tcp, in which timer type 2 means that keepalive is on."""
    setting.text += "clientTcpKeepAlive=true\ntcpKeepAlive=true\n"
    our_ports = [setting.ports.client, setting.ports.election]
    with setting.running():
        setting.wait_looking()
        links = [socket.create_connection(("127.0.0.1", port), 5) for port in our_ports]

        def kept() -> bool:
            lines = Path("/proc/net/tcp").read_text().splitlines()[1:]
            rows = [line.split() for line in lines]
            ports = {int(row[1][9:], 16) for row in rows if row[5].startswith("02:")}
            return ports >= set(our_ports)

        wait_for(kept, "both connections run on keepalive", setting.log)
        for link in links:
            link.close()
