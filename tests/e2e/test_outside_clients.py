"""A student works with kazoo alone, and the lab shows and marks that."""

import json
from contextlib import ExitStack
from threading import Event

import pytest
from kazoo.exceptions import ConnectionLoss
from kazoo.security import make_acl, make_digest_acl

from labctl.core.events.cluster_state import initial_state
from labctl.core.events.recording import parse
from labctl.web.pictures.entries import Entries
from node.events.client_events import ClientDid
from tests.labctl.classroom.own_exercise import save
from tests.support.messages import says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e

SHEET = """
apiVersion: labctl/v3
id: mine
title: Members
steps:
  - id: start
    say: Start the servers.
    do: [labctl up --nodes 3]
    expect:
      - {id: up, say: Clients are served, state: {serving: true}}
  - id: join
    say: Two clients join, and the first watches the members.
    predict:
      - {id: count, type: number, ask: "How many members?", answer: 2, basis: two}
    solve:
      - labctl do --client A "create /m" "create -e -s /m/n-" "ls -w /m"
      - labctl do --client B "create -e -s /m/n-"
    expect:
      - {id: told, say: A is told, eventually: {event: WatchFired, path: /m}}
      - {id: two, say: There are two, tree: {path: /m/*, ephemeral: true, is: 2}}
  - id: leave
    say: The second client leaves.
    predict:
      - {id: count, type: number, ask: "How many members?", answer: 1, basis: one}
    solve: [labctl expire client:B]
    expect:
      - {id: closed, say: B leaves, eventually: {event: SessionClosed}}
      - {id: one, say: There is one, tree: {path: /m/*, is: 1}}
      - id: looked
        say: A lists the members
        eventually: {event: ClientDid, op: children, path: /m}
"""


def kazoo(cli):
    return connected(cli.status()["connection"])


def recording(cli):
    return parse("", cli.ok("export", "--format", "jsonl").splitlines())


def last_scene(cli):
    entries = Entries(initial_state((1, 2, 3), ()))
    for record in recording(cli).records:
        entries.add(record)
    return entries.frames.scene


def grade(cli, *options):
    args = ("grade", str(cli.home / "ada.sub.gz"), "--json", *options)
    result = cli.run(*args, LABCTL_EXERCISES=str(cli.home / "exercises"))
    (entry,) = json.loads(result.stdout)["submissions"]
    return result, {mark["id"]: mark["score"] for mark in entry["results"]}


@pytest.mark.slow
@pytest.mark.parametrize("is_late", [False, True])
def test_exercise_is_done_with_kazoo_alone_and_a_rerun_keeps_its_marks(cli, is_late):
    cli.ok("ex", "start", str(save(cli.home / "exercises", SHEET)), "--student", "Ada")
    cli.up()
    cli.ok("ex", "next")
    with ExitStack() as stack:
        first, second = (stack.enter_context(kazoo(cli)) for _ in range(2))
        first.get_children("/")  # which has nothing to do with the step
        if is_late:
            first.ensure_path("/m")
        cli.run("ex", "predict", "2")
        first.create("/m/n-", ephemeral=True, sequence=True, makepath=True)
        told = Event()
        first.get_children("/m", watch=lambda _event: told.set())
        assert says(cli.run("ex", "check").stdout, "ex.tree", count=1)
        second.create("/m/n-", ephemeral=True, sequence=True)
        assert told.wait(30)
        cli.ok("ex", "next")
        first.get_children("/m")  # as a program in the background would
        if is_late:
            second.stop()
        cli.run("ex", "predict", "1")
        second.stop()
        first.get_children("/m")
        cli.ok("ex", "next")
    cli.ok("ex", "submit", "-o", str(cli.home / "ada.sub.gz"))
    result, scores = grade(cli)
    assert result.returncode == 0
    lost = [name for name, score in scores.items() if not score]
    assert lost == (["join/count", "leave/count"] if is_late else [])
    rerun, confirmed = grade(cli, "--rerun")
    assert confirmed == scores
    assert rerun.returncode == 9
    assert says(rerun.stderr + rerun.stdout, "rerun.outside.warning")


def test_picture_shows_an_outside_client_by_its_name_in_the_terminal(lab_cli):
    lab_cli.ok("do", "ls /")
    with kazoo(lab_cli) as client:
        client.create("/a", b"1", ephemeral=True)
        client.exists("/b", watch=lambda _event: None)
        scene = last_scene(lab_cli)
        (session,) = json.loads(lab_cli.ok("sessions", "--json"))["sessions"]
    receipts = [(it["client"], it["label"], it["status"]) for it in scene["receipts"]]
    assert receipts[1:] == [("2", "a=1", "ok"), ("2", "b", "missing")]
    (card,) = [
        it for it in scene["clients"]["clients"] if it["name"] == session["client"]
    ]
    assert card["lastCall"] == "exists -w /b → NO_NODE"
    assert [it["path"] for it in scene["clients"]["watches"]] == ["/b"]


@pytest.mark.slow
def test_picture_and_story_say_that_a_busy_client_is_not_recorded(lab_cli):
    with kazoo(lab_cli) as client:
        for reply in [client.exists_async(f"/absent-{n}") for n in range(7000)]:
            reply.get()
        wait_for(
            lambda: '"is_over":true' in lab_cli.ok("export", "-f", "jsonl"), "calm"
        )
        assert last_scene(lab_cli)["clients"]["unrecorded"] == ["requests"]
    assert says(lab_cli.ok("why", "clients"), "story.gap", names="1")


def test_no_client_gets_private_data_into_the_recording(lab_cli):
    with kazoo(lab_cli) as client:
        client.add_auth("digest", "ada:secret")
        own = make_digest_acl("ada", "secret", all=True)
        local = make_acl("ip", "127.0.0.1", read=True)
        client.create("/vault", b"secret", [own, local])
        client.create("/vault/secret")
        client.create("/open", b"public", [own, make_acl("world", "anyone", all=True)])
    assert "secret" in lab_cli.ok("do", "get /vault", "ls /vault", "getAcl /open")
    assert "secret" in lab_cli.ok("call", "get /vault")
    lab_cli.ok("do", "--client", "A", "get /vault", "get /open")
    recorded = lab_cli.ok("export", "--format", "jsonl")
    assert "secret" not in recorded
    assert own.id.id not in recorded
    assert recorded.count('"value":"public"') == 2


@pytest.mark.slow
def test_retry_says_which_clients_stand_in_for_the_students_own(cli):
    cli.ok("ex", "start", str(save(cli.home / "exercises", SHEET)), "--student", "Ada")
    cli.up()
    cli.ok("ex", "next")
    with kazoo(cli) as client:
        client.create("/m")
    cli.ok("ex", "next", "--skip", "--yes")
    assert says(cli.ok("ex", "retry", "--yes"), "ex.retry.stand-ins", name="B")
    cli.ok("ex", "predict", "1")
    cli.ok("expire", "client:B")
    cli.ok("do", "--client", "A", "ls /m")
    cli.ok("ex", "check")


@pytest.mark.slow
def test_picture_drops_kazoos_watch_with_its_connection(lab_cli):
    def watches():
        return [watch["path"] for watch in last_scene(lab_cli)["clients"]["watches"]]

    with kazoo(lab_cli) as client:
        client.exists("/watched", watch=id)
        wait_for(lambda: watches() == ["/watched"], "the watch to be drawn")
        lab_cli.ok("disconnect", hex(client.client_id[0]))
        client.retry(client.exists, "/other", watch=id)
        wait_for(lambda: "/other" in watches(), "the new watch to be drawn")
        assert "/watched" not in lab_cli.ok("watches")
        assert watches() == ["/other"]


def test_write_that_finds_the_disks_full_is_in_its_clients_story(cli):
    cli.runtime = "process"
    cli.up()
    with connected(cli.status()["connection"].split(",")[0]) as client:  # a follower
        cli.ok("disk", "all", "--full")
        with pytest.raises(ConnectionLoss):
            client.create("/last")
        assert cli.ok("why", "clients").count("create /last") == 1
    # The server says so itself, since the leader's proposal may be recorded too late.
    events = [record.event for record in recording(cli).records]
    assert [it.result for it in events if isinstance(it, ClientDid)] == ["unknown"]
