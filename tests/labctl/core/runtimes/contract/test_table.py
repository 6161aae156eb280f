"""Every runtime must give the outcomes listed in table.txt."""

import json
import re
from pathlib import Path
from shutil import rmtree

import pytest

from labctl.core.execution.declaration import Access, all_commands
from labctl.core.execution.sandbox import Sandbox
from node.events.events import decode, encode
from node.shell.eventlog import EventLog
from tests.labctl.core.runtimes.contract.table import (
    LabctlRunner,
    Row,
    differences,
    recording_gaps,
    run_rows,
    scenes,
)
from tests.support.messages import pattern_of, says, wording
from tests.support.two_hosts import CLUSTERS, TwoHosts
from tools.harness.forked import labctl as forked
from tools.harness.labs import Cli, without_wait_notices

SCENES = scenes()
BUILD_OUTPUT_PATTERN = re.compile(
    rf"^  {pattern_of('docker.building')}.*?{pattern_of('docker.built')}\n",
    re.DOTALL | re.MULTILINE,
)
PLACEMENT_PATTERN = re.compile(
    rf"^  ({pattern_of('cluster.at')}|{wording('label.hosts')} .*)\n", re.MULTILINE
)
# The other scenes ask nothing more of a runtime. Kubernetes has no `--dynamic`.
CLUSTER_SCENES = {
    "swarm": ["life", "pauses", "disks", "members"],
    "kubernetes": ["life", "pauses", "disks"],
}
RUNTIMES = ["sim", "process", pytest.param("docker", marks=pytest.mark.docker)]


def cli_runner(cli: Cli, runtime: str) -> LabctlRunner:
    def labctl(words: list[str], stdin: str) -> tuple[int, str]:
        if "up" in words:
            words = [*words, "--runtime", runtime, "--base-port", str(cli.base_port)]
            words += ["--yes"] if runtime == "swarm" else []  # its ports are open
        process = forked(words, cli.environment, stdin)
        for topology_file in cli.home.glob("labs/*/lab.json"):
            assert json.loads(topology_file.read_text())["runtime"] == runtime
        output = PLACEMENT_PATTERN.sub("", BUILD_OUTPUT_PATTERN.sub("", process.stdout))
        return process.returncode, output + without_wait_notices(process.stderr)

    return labctl


def assert_contract(scene: str, labctl: LabctlRunner, scratch_dir: Path) -> None:
    rows = SCENES[scene]
    violations = [
        f"{expected.command}: {difference}"
        for expected, actual in zip(
            rows, run_rows(rows, labctl, scratch_dir), strict=True
        )
        for difference in differences(expected, actual)
    ]
    assert not violations, "\n".join(violations)


@pytest.mark.parametrize("scene", SCENES)
@pytest.mark.smoke
def test_commands_give_their_specified_outcomes_in_a_sandbox(
    scene: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also, each event that the command gets as an object equals its line of JSON."""
    published = []
    store = EventLog.store

    def note_and_store(log, record):
        published.append(record)
        store(log, record)

    monkeypatch.setattr(EventLog, "store", note_and_store)

    def labctl(words: list[str], stdin: str) -> tuple[int, str]:
        result = sandbox.run([*words, "--lang", "en"], stdin=stdin)
        return result.code, result.out + result.err

    with Sandbox(seed=7) as sandbox:
        assert_contract(scene, labctl, tmp_path)
    assert published
    for record in published:
        assert repr(decode(encode(record))) == repr(record)


@pytest.mark.full(in_system=["sim-life", "process-life", "process-steps"])
@pytest.mark.long(
    in_full=[
        "docker-life",
        "*-life",
        "process-pauses",
        "sim-*",
        "process-clients",
        "process-disks",
        "docker-links",
    ]
)
@pytest.mark.parametrize("scene", SCENES)
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_commands_give_their_specified_outcomes_through_the_cli(
    runtime: str, scene: str, cli: Cli, tmp_path: Path
) -> None:
    assert_contract(scene, cli_runner(cli, runtime), tmp_path)


@pytest.mark.full
@pytest.mark.docker
@pytest.mark.parametrize("two_hosts", CLUSTERS, indirect=True)
def test_commands_give_their_specified_outcomes_on_two_hosts(
    two_hosts: TwoHosts, cli: Cli, tmp_path: Path
) -> None:
    """One test runs all scenes, because a cluster takes long to start."""
    cli.environment["LABCTL_SWARM_RESTART"] = "0"  # the table starts killed servers
    for scene in CLUSTER_SCENES[cli.runtime]:
        two_hosts.renew_disks()
        assert_contract(scene, cli_runner(cli, cli.runtime), tmp_path)
        cli.ok("down", "--yes")
        assert two_hosts.leftovers() == [], scene
        rmtree(cli.home)


@pytest.mark.slow
@pytest.mark.parametrize("runtime", RUNTIMES)
def test_watch_shows_changes_made_from_another_terminal(runtime: str, cli: Cli) -> None:
    cli.runtime = runtime
    cli.up()
    with cli.popen("watch") as watch:
        try:
            assert "Ctrl-C" in watch.stdout.readline()
            cli.ok("kill", "leader")
            assert any(
                says(line, "short.LeaderEstablished", epoch=2) for line in watch.stdout
            )
            assert any(
                says(line, "verdict.yes", have=2, voters=3, leader=3)
                for line in watch.stdout
            )
            if runtime == "sim":
                cli.ok("undo")
                assert any("Ctrl-C" in line for line in watch.stdout)
                cli.ok("kill", "1")
                assert any(
                    says(line, "short.LearnerLost", sid=1) for line in watch.stdout
                )
        finally:
            watch.kill()


def test_table_of_expected_outcomes_covers_every_scriptable_command() -> None:
    command_names = {row.command.split()[0] for rows in SCENES.values() for row in rows}
    assert command_names >= {
        name
        for name, command in all_commands().items()
        if command.scriptable or command.access is Access.STATUS
    } | {"why", "votes", "log", "export", "ex"}


@pytest.mark.parametrize(
    "change",
    [
        {"code": 1},
        {"states": "DOWN"},
        {"events": ""},
        {"gaps": "lost 1 events"},
        {"lines": []},
        {"lines": ["a", "b"]},
    ],
)
def test_outcome_comparison_detects_every_differing_field(
    change: dict[str, object],
) -> None:
    expected = Row("kill 1", 0, "LEADING", "NodeEnded", ["a"])
    assert not list(differences(expected, expected))
    assert list(differences(expected, expected._replace(**change)))


@pytest.mark.parametrize(
    ("numbers", "is_complete"),
    [
        ([1, 2, 3], True),
        ([1], False),
        ([2, 3], False),
        ([1, 2, 4], False),
        ([1, 2, 2], False),
    ],
)
def test_lost_missing_and_repeated_events_are_gaps(numbers, is_complete):
    record = {"event": "PeerConnected", "node": 1, "boot": "b"}
    records = [{**record, "id": f"1.b.{seq}", "seq": seq} for seq in numbers]
    assert (not list(recording_gaps(records, {"1.b.2"}))) == is_complete
