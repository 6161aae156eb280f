"""Choosing a swarm's hosts and reading its logs; tests/e2e runs real services."""

from threading import Event
from types import SimpleNamespace
from typing import Any

import pytest
from docker.errors import APIError

from labctl.errors import LabError
from labctl.runtimes.docker.swarm import available_hosts, service_lines


def fake_manager(*hosts: tuple[str, str, str], is_manager: bool = True) -> Any:
    """Return a fake Docker client for an engine on the first of these hosts."""
    nodes = [
        {
            "ID": name,
            "Status": {"State": state, "Addr": f"{name}.example"},
            "Spec": {"Availability": availability},
        }
        for name, state, availability in hosts
    ]
    swarm = {"ControlAvailable": is_manager, "NodeID": hosts[0][0] if hosts else ""}
    return SimpleNamespace(
        info=lambda: {"Swarm": swarm},
        nodes=SimpleNamespace(list=lambda: [SimpleNamespace(attrs=n) for n in nodes]),
    )


def test_only_ready_and_active_swarm_nodes_are_used():
    swarm = fake_manager(
        *(("b", "ready", "active"), ("c", "down", "active")),
        *(("d", "ready", "drain"), ("a", "ready", "active")),
    )
    assert list(available_hosts(swarm).items()) == [
        ("a.example", "a"),
        ("127.0.0.1", "b"),
    ]


def test_missing_swarm_suggests_docker_swarm_init():
    with pytest.raises(LabError, match="docker swarm init") as raised:
        available_hosts(fake_manager(is_manager=False))
    assert raised.value.code == 3


def test_reading_a_log_ends_when_the_swarm_notices_that_its_host_is_cut_off():
    swarm = fake_manager(("a", "ready", "active"), ("b", "ready", "active"))
    test_is_over = Event()

    def logs(**_streams):
        swarm.nodes.list()[1].attrs["Status"]["State"] = "down"
        test_is_over.wait()
        yield b""

    service = SimpleNamespace(logs=logs, tasks=lambda: [{"NodeID": "b"}])
    assert service_lines(swarm, service, stderr=True) == []
    test_is_over.set()


def test_slow_log_of_a_reachable_host_is_read_whole():
    swarm = fake_manager(("a", "ready", "active"), ("b", "down", "active"))
    hosts_were_checked = Event()

    def tasks():
        hosts_were_checked.set()
        return [{"NodeID": "a"}]

    def logs(**_streams):
        hosts_were_checked.clear()
        yield b"first\n"
        hosts_were_checked.wait()
        yield b"second\n"

    service = SimpleNamespace(logs=logs, tasks=tasks)
    assert service_lines(swarm, service, stderr=True) == ["first", "second"]


def test_refused_log_request_is_reported():
    def logs(**_streams):
        raise APIError("refused")

    service = SimpleNamespace(logs=logs, tasks=list)
    with pytest.raises(LabError, match="refused"):
        service_lines(fake_manager(), service, stderr=True)
