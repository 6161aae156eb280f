"""After random edits and a kill, the lab says what the servers and a real write say."""

import json
import re
import socket
from contextlib import closing

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

from tests.e2e.outside_actions import OUTSIDE_KEYS
from tests.support.config_edits import SIDS, draw
from tests.support.messages import says
from tests.support.seeds import fresh_seeds
from tools.harness.waiting import WAIT_LIMIT_S, wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

STATE_BY_MODE = {
    "leader": "LEADING",
    "follower": "FOLLOWING",
    "observer": "OBSERVING",
    "standalone": "STANDALONE",
}
UNTRUTHS = ("stranger", "act.bind", "waiting.Backoff", *OUTSIDE_KEYS)
QUORUM_KEYS = ("why.quorum", "why.quorum.changed-rule")
HANG_S = 3  # after this, a write that the lab says will hang has hung


def srvr_state(address):
    """Return a server's state by its own word; None unless it serves."""
    host, _, port = address.rpartition(":")
    try:
        with closing(socket.create_connection((host, int(port)), 30)) as connection:
            connection.sendall(b"srvr")
            with connection.makefile() as answer:
                mode = re.search(r"Mode: (\w+)", answer.read())
    except OSError:
        return None
    return mode and STATE_BY_MODE[mode[1]]


def own_address(folder, sid):
    text = (folder / f"n{sid}" / "zoo.cfg").read_text()
    return "127.0.0.1:" + re.search(r"(?m)^clientPort=(\d+)", text)[1]


def write_commits(address, limit_s):
    client = KazooClient(address, timeout=30)
    try:
        client.start(timeout=limit_s)
        client.create_async("/written", sequence=True).get(timeout=limit_s)
    except (KazooException, KazooTimeoutError):
        return False
    finally:
        client.stop()
        client.close()
    return True


def claims(cli):
    """Return what `status` and `why` say about each server and the ensemble."""
    status = cli.status()
    (answer,) = json.loads(cli.ok("why", "--json"))["answers"]
    serving = {n["id"]: n for n in status["nodes"] if n["serving"]}
    return {
        "states": {sid: node["state"] for sid, node in serving.items()},
        "addresses": {sid: node["client"] for sid, node in serving.items()},
        "can_commit": status["can_commit"],
        "why_yes": any(says(answer["state"], key) for key in QUORUM_KEYS),
        "epoch": status["epoch"],
    }


def observe(cli, folder):
    """Return the lab's claims and the judges' answers; None if it moved meanwhile."""
    said = claims(cli)
    addresses = {sid: own_address(folder, sid) for sid in SIDS}
    states = {sid: state for sid in SIDS if (state := srvr_state(addresses[sid]))}
    writes = {}
    for sid, state in states.items():
        is_promised = said["can_commit"] or state == "STANDALONE"
        limit_s = WAIT_LIMIT_S if is_promised else HANG_S
        writes[sid] = write_commits(addresses[sid], limit_s)
    return (said, states, writes) if claims(cli) == said else None


def run_case(cli, seed, *up_options):
    """Check the lab against its judges; return the nodes on which a write commits."""
    case, folder = draw(seed), cli.home / "labs/default"
    cli.up(*up_options)
    output = ""
    for sid, edit in case.edits.items():
        edit(folder, sid)
        result = cli.run("restart", str(sid))
        assert result.returncode in (0, 1, 2, 6), result
        if result.returncode != 2:  # else the lab has refused a Java server's file
            assert says(result.stdout, "edit.since-start", sid=sid), result
        assert len(result.stdout.splitlines()) < 70, result.stdout
        output += result.stdout + result.stderr
    output += cli.ok("kill", str(case.victim)) + cli.ok("status") + cli.ok("why")
    print(case, output)  # noqa: T201  (shown with a failure)
    assert [key for key in UNTRUTHS if says(output, key)] == []
    assert "Traceback" not in output

    said, states, writes = wait_for(lambda: observe(cli, folder), "a steady moment")
    assert said["states"] == states
    assert said["addresses"] == {sid: own_address(folder, sid) for sid in states}
    assert said["why_yes"] == said["can_commit"]
    for sid, state in states.items():
        assert writes[sid] == (state == "STANDALONE" or said["can_commit"])
    assert said["can_commit"] <= any(s == "LEADING" for s in states.values())
    return {sid: state for sid, state in states.items() if writes[sid]}


@pytest.mark.full(in_system=["1", "2"])
@pytest.mark.parametrize("seed", [*range(5), *fresh_seeds(95, step=7)])
def test_status_and_why_agree_with_srvr_and_a_write_on_each_server(cli, seed):
    run_case(cli, seed)


# Seed 0 gives n2 a majority alone, and our n2 elects itself. Java's peers repeat their
# votes from the finished election, so Java's n2 adopts their vote and stays LOOKING.
@pytest.mark.interop
@pytest.mark.full
@pytest.mark.long(in_full=["1", "4"])
@pytest.mark.parametrize("seed", range(1, 11))
def test_java_servers_come_to_the_same_outcome_on_the_same_files(cli, seed):
    ours = run_case(cli, seed)
    cli.ok("down", "--yes")
    assert run_case(cli, seed, "--impl", "java") == ours
