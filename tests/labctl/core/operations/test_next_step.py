"""Whoever types what `Next` suggests meets the whole lab, and then the exercises."""

import json
import shlex

import pytest
from kazoo.client import KazooClient

from labctl.base.shipped import SHIPPED
from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says
from tests.support.next_lines import commands_of, next_steps
from tests.support.terminal import FakeTerminal

COMMANDS_MAX = 16
TOUR = "kill why start do kill start call kill start start partition heal"
SITUATIONS = [
    "up",
    "up; status",
    "up --nodes 2",
    "up --nodes 5",
    "up --nodes 4 --observers 1",
    "up --patient; partition leader / rest",
    "up --dynamic; add 4",
    "up; kill 1",
    "up; kill 2; why 2",
    "up; kill 1,3; votes",
    "up; stop all",
    "up; crash leader; log",
    "up; restart all --rolling",
    "up; pause leader",
    "up; pause 1,3; why",
    "up; partition 1; net",
    "up; partition 1 / 2 / 3; fault ls",
    "up; kill 1; cut 2->3",
    "up; delay leader->* 300ms",
    "up; disk 1 --full; do 'create /a 1'",
    "up; disk 1 --torn-tail",
    "up; clock 1 +30s",
    "up; wipe 1",
    "up; step",
    "up; step; kill leader",
    "up; do 'create /a 1'; call 'get /a'",
    "up; do 'create /a 1'; do 'create /a 2'",
    "up; do 'create -e /hello 1'",
    "up; do 'create /a 1'; kill 2; start 2; do 'delete /a'",
    "up; do --client A 'create -e /master A'; sessions",
    "up; do --async --later 'create /a 1'",
    "up; load --for 1s",
    "up; kill 2; undo",
]


@pytest.fixture
def sandbox(monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    with Sandbox(1) as sandbox:
        yield sandbox


def after(sandbox, situation):
    """Return the screen of a situation's last command."""
    return [sandbox.run(line).out for line in situation.split(";")][-1]


def walk(screen, run, choose=0):
    """Follow the suggestions up to `labctl ex`; return each command with its screen."""
    visited = []
    while len(visited) < 2 * COMMANDS_MAX:
        steps = [step for step in next_steps(screen) if "--web" not in step]  # endless
        assert steps, screen
        for command in commands_of(steps[choose]):
            if command == "labctl ex":
                return visited
            screen = run(command)
            visited.append((command, screen))
    raise AssertionError([command for command, _ in visited])


def runner(sandbox):
    def run(command):
        result = sandbox.run(command)
        assert result.code == 0, (command, result)
        return result.out

    return run


def assert_whole_tour(visited):
    names = [command.split()[1] for command, _ in visited]
    assert " ".join(names) == TOUR
    screens = [screen for _, screen in visited]
    assert screens[6].count("/hello = world") == 3
    assert says(screens[7], "verdict.no")
    assert says(screens[10], "verdict.yes", have=2)


def test_a_new_lab_shows_a_failover_a_write_an_outage_and_a_partition(sandbox):
    assert_whole_tour(walk(after(sandbox, "up"), runner(sandbox)))


@pytest.mark.full(in_system=["process"])
@pytest.mark.slow
@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_real_servers_have_the_same_tour(cli, runtime):
    cli.runtime = runtime
    cli.environment["COLUMNS"] = "200"
    screen = cli.up()
    assert next_steps(screen)[1].startswith("labctl watch --web")
    assert_whole_tour(walk(screen, lambda line: cli.ok(*shlex.split(line)[1:])))


@pytest.mark.system(
    in_quick=["up; pause 1,3; why", "up; kill 1; cut*", "*; disk 1 --f*"]
)
@pytest.mark.parametrize("situation", SITUATIONS)
def test_first_suggestions_lead_to_the_exercises(sandbox, situation):
    assert len(walk(after(sandbox, situation), runner(sandbox))) < COMMANDS_MAX


def test_second_suggestions_lead_there_too(sandbox):
    assert walk(after(sandbox, "up"), runner(sandbox), choose=-1)


@pytest.mark.parametrize("fault", ["partition 1", "kill 1", "pause 1", "kill 1,3"])
def test_commands_that_only_look_agree_on_the_repair(sandbox, fault):
    repair = next_steps(after(sandbox, f"up; {fault}"))[0]
    assert repair.split()[1] in ("heal", "start", "resume")
    for line in ("status", "why", "net", "votes", "log", "sessions", "call 'get /'"):
        assert next_steps(sandbox.run(line).out)[0] == repair, line


def test_the_users_own_write_is_the_one_that_survives(sandbox):
    visited = walk(after(sandbox, "up; do 'create /mine 7'"), runner(sandbox))
    commands = [command for command, _ in visited]
    assert 'labctl call "get /mine"' in commands
    assert not [command for command in commands if "create" in command]


@pytest.mark.parametrize("line", ["do 'get /'", "logs", "export", "config 1"])
def test_data_in_a_pipe_gets_no_suggestion(sandbox, line):
    assert not next_steps(after(sandbox, f"up; {line}"))


def test_a_read_at_a_terminal_gets_one(sandbox, monkeypatch):
    monkeypatch.setenv("NO_COLOR", "1")
    sandbox.run("up")
    screen = FakeTerminal()
    sandbox.run("do 'get /'", out=screen)
    assert "labctl kill 2" in screen.getvalue()


def test_a_saved_run_gets_no_repair(sandbox):
    screen = after(sandbox, "up; kill 1,3; down --yes; why --run latest")
    assert next_steps(screen) == ["labctl why --run latest -v"]


def test_json_has_no_suggestion(sandbox):
    output = json.loads(after(sandbox, "up; kill 2 --json"))["output"]
    assert output
    assert not next_steps("\n".join(output))


@pytest.mark.parametrize(
    "options", [f"--config '{SHIPPED}/conf/zoo_sample*.cfg'", "--bug half-is-enough"]
)
def test_own_files_get_repairs_but_no_tour(sandbox, options):
    assert not next_steps(after(sandbox, f"up {options}"))
    assert "labctl start 2" in next_steps(after(sandbox, "kill 2"))
    assert not next_steps(after(sandbox, "start 2"))


@pytest.mark.e2e
def test_own_clients_get_repairs_but_no_tour(lab_cli):
    assert next_steps(lab_cli.ok("status"))
    client = KazooClient(lab_cli.status()["connection"])
    client.start()
    try:
        assert not next_steps(lab_cli.ok("status"))
        for number in range(10):
            client.create(f"/job{number}")
    finally:
        client.stop()
        client.close()
    assert not next_steps(lab_cli.ok("status"))
    assert next_steps(lab_cli.ok("kill", "1"))[0] == "labctl start 1"


@pytest.mark.parametrize(
    ("fault", "warning"),
    [
        ("kill 1", "short.spare.none"),
        ("pause 1", "short.spare.none"),
        ("partition 1", "short.spare.cut-off"),
        ("cut 1-2", "short.spare.cut-off"),
    ],
)
def test_every_way_to_lose_a_voter_warns_that_none_is_to_spare(sandbox, fault, warning):
    assert says(after(sandbox, f"up; {fault}"), warning)
