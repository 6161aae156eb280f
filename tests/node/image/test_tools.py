"""The stand-ins for zkServer.sh, zkCli.sh, nc, curl and wget, against a real node."""

import subprocess
import sys
import threading

import pytest

from node.image.health import in_swarm
from node.image.session import Session
from node.image.tools import run
from node.image.variables import read
from tools.harness.ensemble import ROOT, Ensemble, free_ports, ours
from tools.harness.waiting import wait_for


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    settings = {"admin.enableServer": "true", "admin.serverAddress": "127.0.0.1"}
    with Ensemble(
        tmp_path_factory.mktemp("tools"), [ours], settings=settings
    ) as ensemble:
        yield ensemble.start_alone()


def run_with_stdin(text, *words):
    command = [sys.executable, "-m", "node.image.tools", *words]
    return subprocess.run(
        command, input=text, cwd=ROOT, capture_output=True, text=True, check=False
    )


def test_zkserver_status_prints_the_server_mode_or_fails(server, tmp_path, capsys):
    assert run("zkServer.sh", "status", str(server.config)) == 0
    assert capsys.readouterr().out == "Mode: standalone\n"
    stopped = Ensemble(tmp_path, [ours])[1]
    assert run("zkServer.sh", "status", str(stopped.config)) == 1
    assert "Error contacting service" in capsys.readouterr().out


def test_nc_sends_a_four_letter_word_and_probes_a_port(server):
    port = str(server.ports.client)
    for option in ("-w2", "-q1"):
        assert (
            run_with_stdin("ruok\n", "nc", option, "127.0.0.1", port).stdout == "imok"
        )
    assert run("nc", "-vz", "127.0.0.1", port) == 0
    assert run("nc", "-z", "127.0.0.1", str(free_ports().client)) == 1


@pytest.mark.parametrize(
    ("words", "code"), [(("curl", "-sf"), 22), (("wget", "-qO-"), 8)]
)
def test_curl_and_wget_substitutes_fetch_from_the_admin_server(
    server, capsys, words, code
):
    url = f"http://127.0.0.1:{server.ports.admin}"
    assert run(*words, f"{url}/commands/ruok") == 0
    assert '"ruok"' in capsys.readouterr().out
    assert run(*words, f"{url}/nothing") == code


def test_zkcli_runs_a_script(server):
    script = """create /a "one two"
        create -s /a/n-
        get /a/n-0000000000
        set -v 5 /a three
        get -s /a
        delete /a
        deleteall /a
        ls /
        get /a"""
    process = run_with_stdin(script, "zkCli.sh", "-server", server.address)
    lines = process.stdout.splitlines()
    assert lines[1:5] == ["Created /a", "Created /a/n-0000000000", "null", "one two"]
    assert lines[-2:] == ["numChildren = 1", "[zookeeper]"]
    assert process.stderr.splitlines() == [
        "version No is not valid : /a",
        "Node not empty: /a",
        "Node does not exist: /a",
    ]
    assert process.returncode == 1


@pytest.mark.slow
def test_a_closed_session_is_not_resumed(server, monkeypatch):
    threads = set(threading.enumerate())
    session = Session(server.address, 30_000, lambda _state, _event: None)
    receiver = next(t for t in set(threading.enumerate()) - threads if "_run" in t.name)
    attempts = []
    monkeypatch.setattr(session, "_connect", lambda: attempts.append("redial"))
    send = session.request

    def send_and_await_the_disconnection(*args):
        send(*args)
        wait_for(lambda: attempts or not receiver.is_alive(), "the disconnection")

    monkeypatch.setattr(session, "request", send_and_await_the_disconnection)
    session.close()
    assert attempts == []


@pytest.mark.system
def test_idle_zkcli_prints_a_watch_event_and_fails_once_its_server_is_gone(tmp_path):
    with Ensemble(tmp_path, [ours]) as ensemble:
        server = ensemble.start_alone()
        args = ["zkCli.sh", "-server", server.address]
        command = [sys.executable, "-m", "node.image.tools", *args]
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(command, cwd=ROOT, text=True, bufsize=1, **pipes) as cli:
            cli.stdin.write("stat -w /w\n")
            assert cli.stderr.readline() == "Node does not exist: /w\n"
            assert run(*args, "create", "/w") == 0
            assert any("type:NodeCreated path:/w" in line for line in cli.stdout)
            server.stop()
            _, errors = cli.communicate("ls /\n")
    assert (cli.returncode, errors) == (1, "KeeperErrorCode = ConnectionLoss for /\n")


@pytest.mark.parametrize("line", ["zkServer.sh stop", "nc -l", "curl", "wget -r"])
def test_unsupported_tool_usage_prints_a_one_line_error(line, capsys):
    assert run(*line.split()) == 2
    (error_line,) = capsys.readouterr().err.splitlines()
    assert "stand-in" in error_line


@pytest.mark.parametrize(
    ("mtus", "swarm"), [([1450], False), ([1500, 1500], False), ([1450, 1500], True)]
)
def test_an_overlay_network_is_recognized(tmp_path, mtus, swarm):
    for number, mtu in enumerate(mtus):
        (tmp_path / f"eth{number}").mkdir()
        (tmp_path / f"eth{number}" / "mtu").write_text(f"{mtu}\n")
    assert in_swarm(tmp_path) == swarm


def test_disabling_standalone_mode_configures_a_one_server_ensemble():
    generated_config = read({"ZOO_STANDALONE_ENABLED": "false"})
    assert generated_config.my_id == "1"
    assert "server.1=localhost:2888:3888;2181" in generated_config.lines
