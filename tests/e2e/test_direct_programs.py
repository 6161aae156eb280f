"""Programs that ignore their connect string; kazoo and their own output judge."""

import json
import socket
import subprocess
import sys

import psutil
import pytest

from labctl import LabError
from labctl.core.config.fault_ledger import environment
from labctl.core.files.program_files import read_program
from labctl.testing.lab import ZooKeeperLab
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

# For each line of input, it opens one more session, and prints its id.
CLIENT = """
import sys
from kazoo.client import KazooClient
for _ in iter(int, 1):
    zk = KazooClient(sys.argv[1], timeout=30)
    zk.start(timeout=None)
    zk.get("/zookeeper/config", watch=id)
    print("session", hex(zk.client_id[0]))
    input()
"""


def client_of(address):
    return [sys.executable, "-c", CLIENT, address]


def names_by_session(document):
    return {row["session"]: row["client"] for row in document["sessions"]}


@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_sessions_at_a_fixed_address_get_their_programs_names(cli, runtime):
    def sessions_of(name, count):
        def printed():
            lines = cli.ok("logs", name, "-n", "1000").splitlines()
            ids = [line.split()[-1] for line in lines if "stdout session" in line]
            return len(ids) == count and ids

        return wait_for(printed, f"{name} has {count} sessions")

    cli.runtime = runtime
    cli.up("--together", "--dynamic")
    address = f"localhost:{cli.base_port}"
    process = cli.run("run", "A,B", "--", *client_of(address))
    assert process.returncode == 0
    is_warned = says(process.stdout + process.stderr, "program.curator", name="A")
    assert is_warned == (runtime == "docker")
    with connected(address) as stranger:
        cli.ok("send", "A", "again")
        expected = dict.fromkeys(sessions_of("A", 2), "A")
        expected |= dict.fromkeys(sessions_of("B", 1), "B")
        expected[hex(stranger.client_id[0])] = "1"
        assert names_by_session(json.loads(cli.ok("sessions", "--json"))) == expected
        cli.ok("send", "A,B", "together")
        expected |= dict.fromkeys(sessions_of("A", 3), "A")
        expected |= dict.fromkeys(sessions_of("B", 2), "B")
        assert names_by_session(json.loads(cli.ok("sessions", "--json"))) == expected


@pytest.fixture
def lab():
    with ZooKeeperLab(runtime="process") as lab:
        yield lab


def test_a_cut_holds_in_a_new_session_and_after_a_restart_of_the_server(lab):
    def count_of(text):
        return lab.run("export", format="jsonl").text.count(text)

    follower = next(sid for sid in (1, 2) if sid != lab.leader)
    a, b = (
        lab.start_program(it, client_of(lab.connection_to(follower))) for it in "AB"
    )
    session = int(a.wait_for("session (.*)")[1], 16)
    b.wait_for("session")
    is_cut = '"event":"ClientIsolated","fault":"f1","session":{}}}'
    with a.isolate(wait=False):
        a.send("again")
        b.send("again")
        b.wait_for("session")
        wait_for(lambda: count_of(is_cut.format(0)), "A has tried for a new session")
        lab.restart(follower)
        variables = environment(lab._request("location"), follower)
        assert (
            variables["QUORUMLAB_PROGRAMS"] == "A B"
        )  # so a new server waits for them
        wait_for(lambda: count_of(is_cut.format(session)) > 1, "A has come back")
        assert count_of(f'"event":"SessionOpened","session":{session}') == 1
        assert len(a.lines) == 1
    a.wait_for("session")


def test_a_session_that_was_not_claimed_keeps_its_number_and_refuses_faults(lab):
    command = [sys.executable, "-c", f"input()\n{CLIENT}", lab.connection_to(1)]
    program = lab.start_program("A", command, wait=False)
    guard = psutil.Process(read_program(lab._request("location"), "A").keeper_pid)
    (keeper,) = guard.children()
    (process,) = wait_for(keeper.children, "the program has started")
    process.suspend()
    program.send("go")
    keeper.suspend()  # so the server gets no answer
    process.resume()
    wait_for(lambda: lab.json("sessions")["sessions"], "the server has stopped waiting")
    keeper.resume()
    session = program.wait_for("session (.*)")[1]
    assert names_by_session(lab.json("sessions")) == {session: "1"}
    wait_for(lambda: program.status().has_connected, "the keeper has seen its socket")
    for fault in (program.isolate, program.expire):
        with pytest.raises(LabError) as caught:
            fault()
        assert says(str(caught.value), "program.unnamed", name="A")
        assert says(str(caught.value), "program.unnamed.late")
    assert not lab.status().faults
    row = "story.ProgramConnected.unnamed"
    wait_for(lambda: says(lab.run("why", "A").text, row), "it is recorded")
    screen = lab.run("send", "A", "again").text
    assert says(screen, "program.unnamed", name="A")


def test_a_refused_port_is_named_with_the_way_to_a_lab_there(lab):
    with socket.socket() as port:
        port.bind(("127.0.0.1", 0))
        number = port.getsockname()[1]
    code = f"import socket; socket.create_connection(('127.0.0.1', {number}))"
    with pytest.raises(LabError) as caught:
        lab.start_program("A", [sys.executable, "-c", code, f"localhost:{number}"])
    assert says(str(caught.value), "program.port", name="A", port=number)
    assert says(str(caught.value), "program.port.test", number=number)


def test_a_right_port_whose_server_is_down_leads_to_its_start(lab):
    follower = next(sid for sid in (1, 2) if sid != lab.leader)
    port = int(lab.connection_to(follower).rpartition(":")[2])
    lab.kill(follower)
    logs = "import logging; logging.basicConfig(level=logging.INFO)\n"
    code = logs + CLIENT.replace("timeout=None", "timeout=1")
    with pytest.raises(LabError) as caught:
        lab.start_program(
            "A",
            [
                sys.executable,
                "-c",
                code.replace("sys.argv[1]", f"'localhost:%d' % {port}"),
            ],
        )
    assert says(str(caught.value), "program.refused.port", name="A", port=port)
    assert f"labctl start {follower}" in str(caught.value)


def test_a_tests_lab_knows_that_the_users_own_lab_has_its_port(cli):
    cli.up("--together")
    (name,) = (file.parent.name for file in cli.home.glob("labs/*/lab.json"))
    script = f"""if True:
        from labctl.testing.lab import ZooKeeperLab
        with ZooKeeperLab(runtime="process", base_port={cli.base_port}): pass
    """
    process = subprocess.run(
        [sys.executable, "-c", script],
        env=cli.environment,
        capture_output=True,
        text=True,
        check=False,
    )
    assert says(process.stderr, "port.own-lab", name=name)


@pytest.mark.full  # it listens on 2181, which another test's lab may want
def test_a_silent_program_that_dials_the_usual_port_is_found_out(lab):
    code = f"import logging; logging.disable()\n{CLIENT}".replace(
        "timeout=30", "connection_retry={'max_tries': -1, 'max_delay': 1}"
    )
    with pytest.raises(LabError) as caught:
        lab.start_program("A", [sys.executable, "-c", code, "localhost:2182"])
    assert says(str(caught.value), "program.port", name="A", port=2182)
    assert says(str(caught.value), "program.port.test", number=2181)


@pytest.mark.full  # likewise
def test_copies_that_ask_a_question_before_they_connect_all_start(cli):
    cli.up("--together")
    command = [sys.executable, "-c", "input('Your name: ')"]
    process = cli.run("run", "A,B", "--", *command)
    assert process.returncode == 0
    assert says(process.stdout + process.stderr, "program.awaits-input", name="B")
