"""A student's ZooKeeper beside Apache's, under kills, power cuts and kazoo's load.

To try other files: `STUDENT_ELECTION=a.py STUDENT_REPLICATION=b.py pytest
tests/interop/test_student_replication.py -k process-20`, or `-k docker-20`.
"""

import os
from contextlib import ExitStack, contextmanager
from pathlib import Path
from random import Random

import pytest

from tests.support.messages import says
from tests.support.student_zab import FOLDER
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.interop
ELECTION = os.environ.get("STUDENT_ELECTION", FOLDER / "../elections/right/eager.txt")
REPLICATION = os.environ.get("STUDENT_REPLICATION", FOLDER / "right/zab.txt")
SIDS = (1, 2, 3)
JAVA = 3
WRITE_PAUSE_S = 0.05  # leaves most of a small machine to the recovering servers


def address(cli, sid):
    return f"127.0.0.1:{cli.base_port + sid - 1}"


def leader_of(cli):
    return [node["state"] for node in cli.status()["nodes"]].index("LEADING") + 1


def start_lab(cli, replication):
    cli.name()
    election = f"--election={Path(ELECTION).resolve()}"
    cli.up(election, f"--replication={Path(replication).resolve()}", "--impl=3=java")


@contextmanager
def writing(cli, sids=SIDS):
    """Yield one writer for each server, each below a znode of its own."""
    cli.ok("do", *(f"create /w{sid}" for sid in sids))
    with ExitStack() as stack:
        writers = {}
        for sid in sids:
            writer = BackgroundWriter(f"{address(cli, sid)}/w{sid}", WRITE_PAUSE_S)
            writers[sid] = stack.enter_context(writer)
        await_writes(writers.values())
        yield writers


def await_writes(writers, count=5):
    goals = {writer: len(writer.acknowledged) + count for writer in writers}
    wait_for(lambda: all(len(w.acknowledged) >= n for w, n in goals.items()), "writes")


def stop(cli, sid, command):
    cli.ok("kill" if sid == JAVA else command, str(sid))  # Java has no power switch


def cut_off_and_crash(cli, leader, meanwhile=lambda: None):
    """Leave the leader with writes that no follower has."""
    if leader != JAVA:
        cli.ok("hold", f"{leader}->*", "--from", "PROPOSAL")
    meanwhile()
    stop(cli, leader, "crash")
    cli.ok("heal", "--all")


def black_out(cli):
    """Let the student's servers recover without Java, and without their last fsync."""
    cli.ok("disk", "1,2", "--fsync-delay", "300ms")
    cli.ok("kill", str(JAVA))
    cli.ok("crash", "1,2", "--torn-tail")
    cli.ok("heal", "--all")
    cli.ok("start", "1,2")


def inject_fault(cli, number, rng):
    """Return the server that the fault leaves down."""
    victim = leader_of(cli)
    match number % 4:
        case 0:
            cut_off_and_crash(cli, victim)
        case 1:
            stop(cli, victim, "kill")
        case 2:
            black_out(cli)
            victim = JAVA
        case 3:
            victim = rng.choice(SIDS)
            stop(cli, victim, "crash")
    return victim


def lost_writes(cli, writers):
    """Return the server, the writer and the number of each write that is missing."""
    lost = []
    for sid in SIDS:
        for name, writer in writers.items():
            with connected(f"{address(cli, sid)}/w{name}") as client:
                missing = {*writer.acknowledged} - written_numbers(client)
            lost += [(sid, name, number) for number in sorted(missing)]
    return lost


@pytest.mark.full(in_system=["process-2"])
@pytest.mark.parametrize(
    ("runtime", "faults"),
    [
        ("process", 2),
        ("process", 20),
        pytest.param("docker", 20, marks=pytest.mark.docker),
    ],
)
def test_no_acknowledged_write_is_lost(cli, runtime, faults):
    cli.runtime = runtime
    start_lab(cli, REPLICATION)
    rng = Random(faults)
    leaders = [leader_of(cli)]
    with writing(cli) as writers:
        for number in range(faults):
            victim = inject_fault(cli, number, rng)
            await_writes(writers[sid] for sid in SIDS if sid != victim)
            cli.ok("start", str(victim))
            await_writes(writers.values())
            leaders.append(leader_of(cli))
    count = sum(len(writer.acknowledged) for writer in writers.values())
    print(f"{count} acknowledged writes; leaders: {leaders}")  # noqa: T201
    assert lost_writes(cli, writers) == []
    assert "code check" not in cli.ok("why")  # the lab has raised no alarm
    if faults == 20:
        assert {JAVA} < {*leaders}


@pytest.mark.full
def test_leader_that_commits_alone_loses_writes_and_the_lab_says_so(cli):
    start_lab(cli, FOLDER / "wrong/commit-on-too-few.txt")
    leader = leader_of(cli)
    with writing(cli, [leader]) as writers:
        cut_off_and_crash(cli, leader, lambda: await_writes(writers.values()))
        story = cli.ok("start", str(leader))
        cli.ok("do", "create /later")  # the writer refuses a server with an older zxid
    assert lost_writes(cli, writers)
    for output in (story, cli.ok("status"), cli.ok("why"), cli.ok("log")):
        assert says(output, "replication.lost")
        assert "labctl code check" in output
