"""A release's lab and recording with programs keep what those did, and can go on."""

import gzip
import json

import pytest

from tests.released.entries import HERE, entries_with, unpack_lab
from tests.released.programs import ENVIRONMENT, NAMES, printed_lines
from tools.harness.labs import ROOT, Cli
from tools.harness.waiting import wait_for

ARCHIVE = "programs.tar.gz"
pytestmark = pytest.mark.parametrize("entry", entries_with(ARCHIVE))


@pytest.fixture
def stopped(entry, tmp_path):
    return Cli(unpack_lab(entry, tmp_path / "home", archive_name=ARCHIVE), 0)


def shown_by_release(entry):
    return json.loads((HERE / entry / "programs.json").read_text(encoding="utf-8"))


def stored_events(home, run):
    """Read the events without the lab's code."""
    if run == "default":
        files = [home / "labs/default/lab.jsonl", *home.glob("labs/*/n*/events.jsonl")]
        content = b"".join(file.read_bytes() for file in files)
    else:
        (recording,) = home.glob("runs/*")
        content = gzip.decompress(recording.read_bytes())
    return [json.loads(line) for line in content.splitlines()]


def test_programs_keep_their_states_and_output(stopped, entry):
    expected = shown_by_release(entry)
    programs = stopped.status()["programs"]
    for program, released in zip(programs, expected["programs"], strict=True):
        assert program.items() >= released.items()
    for name in NAMES:
        lines = printed_lines(stopped.ok("logs", name, "-n", "1000"))
        assert lines == expected["output"][name] != []


@pytest.mark.parametrize("run", ["default", "recording"])
def test_story_tells_every_notification_and_printed_line(stopped, run):
    events = stored_events(stopped.home, run)
    if run == "recording":
        run = str(next(stopped.home.glob("runs/*")))
    story = json.loads(stopped.ok("why", "clients", "--run", run, "--json"))
    client_by_id = {step["id"]: step["client"] for step in story["answers"][0]["chain"]}

    lines = [event for event in events if event["event"] == "ProgramPrinted"]
    assert {line["client"] for line in lines} == set(NAMES)
    for line in lines:
        assert client_by_id[line["id"]] == line["client"]
    # A is killed, C's session expires, and D stops. J has reconnected before that.
    notifications = [event for event in events if event["event"] == "WatchFired"]
    notifications.sort(key=lambda event: event["at_ms"])
    assert [client_by_id[event["id"]] for event in notifications] == ["B", "J", "C"]


@pytest.mark.system
@pytest.mark.parametrize("kind", ["text", "mermaid", "svg"])
def test_recording_is_drawn_with_its_programs_requests(stopped, kind):
    (recording,) = stopped.home.glob("runs/*")
    assert "create /election" in stopped.ok("export", str(recording), "--format", kind)


def test_lab_is_removed_with_its_programs(stopped):
    stopped.ok("down", "--yes")
    assert not (stopped.home / "labs/default").exists()


@pytest.mark.e2e
def test_stored_program_can_be_started_again(cli, entry):
    unpack_lab(entry, cli.home, cli.base_port, ARCHIVE)
    path = cli.home / "labs/default/programs/B.json"
    path.write_text(json.dumps({**json.loads(path.read_text()), "cwd": str(ROOT)}))
    cli.environment |= ENVIRONMENT
    cli.ok("start", "all")
    cli.ok("start", "B")

    def leads_again():
        return printed_lines(cli.ok("logs", "B", "-n", "1000")).count("LEADER") == 2

    wait_for(leads_again, "B to lead, once the stored sessions have expired")
