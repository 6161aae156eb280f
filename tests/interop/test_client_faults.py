"""Unmodified clients see each client fault as they would a real network failure."""

import time

import pytest
from kazoo.client import KazooClient

from labctl.testing.lab import ZooKeeperLab
from tests.interop.scripted_clients import ScriptedClient, command_for
from tools.harness.waiting import wait_for

OK, CONNECTION_LOSS, NODE_EXISTS = 0, -4, -110
LOCK_OWNER_SELECTOR = "owner:/lock"
LONG_SESSION_MS = 30_000
SHORT_SESSION_MS = 2000


def does_reconnect(client):
    return [client.next_output("state"), client.next_output("state")] == [
        "disconnected",
        "connected",
    ]


def exists(observer, path):
    observer.sync(path)
    return observer.exists(path) is not None


def check_disconnect(lab, client, observer):
    lab.disconnect(LOCK_OWNER_SELECTOR)
    assert does_reconnect(client)
    assert exists(observer, "/lock")


def check_lose_request(lab, client, observer):
    with lab.lose_request(op="create", path="/lost-*"):
        assert client.request("create /other") == OK
        assert client.request("create /lost-request") == CONNECTION_LOSS
        assert does_reconnect(client)
        assert not exists(observer, "/lost-request")
        assert client.request("create /lost-request") == OK


def check_lose_reply(lab, client, observer):
    with lab.lose_reply(LOCK_OWNER_SELECTOR):
        assert client.request("create /lost-reply") == CONNECTION_LOSS
        assert exists(observer, "/lost-reply")
        assert does_reconnect(client)
        assert client.request("create /lost-reply") == NODE_EXISTS


def check_delay(lab, client, observer):
    for messages in ("requests", "replies"):
        with lab.delay(LOCK_OWNER_SELECTOR, "300ms", messages=messages):
            start = time.monotonic()
            assert client.request(f"create /late-{messages}") == OK
            assert time.monotonic() - start >= 0.3
    assert client.request("watch /watched") == OK
    with lab.delay(LOCK_OWNER_SELECTOR, "300ms", messages="events"):
        start = time.monotonic()
        observer.create("/watched")
        assert client.next_output("event") == "/watched"
        assert time.monotonic() - start >= 0.3
    assert not client.has_output("state")


def check_hold(lab, client, observer):
    for messages, is_applied in (("requests", False), ("replies", True)):
        path = f"/held-{messages}"
        with lab.hold(LOCK_OWNER_SELECTOR, messages=messages, op="create") as fault:
            client.send(f"create {path}")
            fault.wait()
            assert exists(observer, path) == is_applied
            assert not client.has_output("reply")
        assert int(client.next_output("reply")) == OK


def check_short_isolation(lab, client, observer):
    assert client.request("watch /while-away") == OK
    with lab.isolate(LOCK_OWNER_SELECTOR):
        observer.create("/while-away")
        client.send("create /queued")
        assert not exists(observer, "/queued")
        assert not client.has_output("event")
    assert client.next_output("event") == "/while-away"
    assert int(client.next_output("reply")) == OK
    assert not client.has_output("state")


def check_expire(lab, client, observer):
    events = []
    observer.exists("/lock", watch=events.append)
    lab.expire(LOCK_OWNER_SELECTOR)
    assert observer.exists("/lock") is None
    wait_for(lambda: events, "the watch has fired")
    assert events[0].type == "DELETED"
    assert [client.next_output("state"), client.next_output("state")] == [
        "disconnected",
        "expired",
    ]


def check_long_isolation(lab, client, observer):
    client.connect(SHORT_SESSION_MS)
    assert client.request("own /lock") == OK
    with lab.isolate(LOCK_OWNER_SELECTOR):
        assert client.next_output("state") == "disconnected"  # by its own read timeout
        wait_for(lambda: not exists(observer, "/lock"), "the session has timed out")
        assert not client.has_output("state")
    assert client.next_output("state") == "expired"


@pytest.mark.full(in_system=["kazoo-process", "java-process"])
@pytest.mark.parametrize(
    ("library", "runtime"),
    [
        pytest.param("kazoo", "process", marks=pytest.mark.e2e),
        pytest.param("java", "process", marks=pytest.mark.interop),
        pytest.param("c", "process", marks=[pytest.mark.interop, pytest.mark.cclient]),
        pytest.param("kazoo", "docker", marks=[pytest.mark.docker, pytest.mark.slow]),
    ],
)
def test_client_sees_each_fault_as_a_network_failure(library, runtime, tmp_path):
    command = command_for(library, tmp_path)
    with (
        ZooKeeperLab(runtime=runtime) as lab,
        ScriptedClient([*command, lab.connection]) as client,
    ):
        observer = KazooClient(lab.connection, timeout=LONG_SESSION_MS / 1000)
        observer.start()
        try:
            client.connect(LONG_SESSION_MS)
            assert client.request("own /lock") == OK
            check_disconnect(lab, client, observer)
            check_lose_request(lab, client, observer)
            check_lose_reply(lab, client, observer)
            check_delay(lab, client, observer)
            check_hold(lab, client, observer)
            check_short_isolation(lab, client, observer)
            check_expire(lab, client, observer)
            check_long_isolation(lab, client, observer)
        finally:
            observer.stop()
            observer.close()
