"""`run` and `restart` start copies in turn, and wait no longer than that needs."""

import pytest

from tests.e2e.test_laptop_docker import output_of
from tests.e2e.test_programs import CONNECT, ELECTION, candidates_in, python
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

# It prints before it joins, and needs several requests for that.
JOINS = """
print("connected", flush=True)
zk.ensure_path("/election")
for _ in range(5):
    zk.get_children("/election")
zk.create("/election/n-", sys.argv[1].encode(), ephemeral=True, sequence=True)
time.sleep(600)
"""
PROGRAMS = {
    "announces": ELECTION,
    "prints-first": [*python(CONNECT + JOINS), "{name}"],
    "silent": [*python(CONNECT + JOINS.replace("print(", "dict(a=")), "{name}"],
}


def assert_line_is(cli, names):
    with connected(cli.status()["connection"]) as judge:
        wait_for(lambda: len(candidates_in(judge)) >= len(names), "all have joined")
        assert candidates_in(judge) == list(names)


@pytest.mark.full(in_system=["prints-first-1"])
@pytest.mark.long(in_full=["*-1"])
@pytest.mark.parametrize("restarts", [1, 17])
@pytest.mark.parametrize("program", PROGRAMS)
def test_copies_join_in_the_order_of_their_names(cli, program, restarts):
    cli.runtime = "process"
    cli.up()
    cli.ok("run", "A,B,C", "--", *PROGRAMS[program])
    assert_line_is(cli, "ABC")
    for _ in range(restarts):
        output = cli.ok("restart", "A,B,C")
        assert says(output, "story.SessionRevoked.why")
        assert not says(output, "story.SessionExpired.why")
        assert_line_is(cli, "ABC")


def test_a_copy_that_fails_as_the_next_starts_is_reported(cli):
    code = f"""
import os, sys, time
if sys.argv[1] == "B":
    open(sys.argv[2], "w").close()
{CONNECT}
print("connected", flush=True)
while sys.argv[1] == "B" or not os.path.exists(sys.argv[2]):
    time.sleep(0.01)
sys.exit("A gives up")
"""
    cli.runtime = "process"
    cli.up()
    result = cli.run("run", "A,B", "--", *python(code), "{name}", str(cli.home / "b"))
    assert result.returncode == 1
    assert "A gives up" in result.stderr


# Makes A print after `send` has read the recording, and well before it types.
SLOW_START = """
import time
from labctl.core.files.program_files import read_program
from labctl.core.files.program_log import latest_output
from labctl.core.programs import requests, story

def follow(lab, *args, real=story.follow, **options):
    result = real(lab, *args, **options)
    requests.ask(read_program(lab.folder, "A"), "send", text="early")
    while not any(line.text == "EARLY" for line in latest_output(lab.folder, "A")):
        time.sleep(0.01)
    time.sleep(2 * story._LAG_MS / 1000)
    return result

story.follow = follow
"""


def test_what_a_program_prints_while_a_command_starts_is_not_its_effect(cli):
    cli.runtime = "process"
    cli.up()
    echo = f"{CONNECT}\nfor line in sys.stdin: print(line.upper(), end='', flush=True)"
    cli.ok("run", "A", "--", *python(echo))
    output = output_of(cli, SLOW_START, "send", "A", "late")
    rows = [line for line in output.splitlines() if line.startswith("  t+")]
    assert any("late" in row for row in rows)
    assert not any("early" in row.lower() for row in rows)
