"""Real partitions between containers: disconnected networks and dropped packets."""

import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import NamedTuple

import pytest
from docker.models.containers import Container

from tests.docker import conftest
from tests.docker import test_image_failover as containers
from tests.torture import figures
from tests.torture.verdict import WRITES_MIN, check_against_logs, merged_history
from tests.torture.workload import Workload, read_all_znodes
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.torture,
    pytest.mark.docker,
]

image, ensemble = conftest.image, containers.ensemble  # fixtures
SIDS = (1, 2, 3)
KILL_COUNT = 6  # half of them the leader
PAUSE_S = 7.0  # beyond syncLimit (5 s) and the sessions' 4 s


def network_address(container: Container) -> tuple[str, str]:
    """Return the name of a container's network and its address there."""
    container.reload()
    networks = container.attrs["NetworkSettings"]["Networks"]
    name, network = next(iter(networks.items()))
    return name, network["IPAddress"]


@contextmanager
def disconnected(ensemble: containers.DockerEnsemble, sid: int) -> Iterator[None]:
    """Disconnect a container from its network, and reconnect it on exit."""
    container = ensemble.docker(sid)
    name, _ = network_address(container)
    assert container.client is not None
    network = container.client.networks.get(name)
    network.disconnect(container)
    try:
        yield
    finally:
        network.connect(container, aliases=[f"zoo{sid}"])


@contextmanager
def dropping_peer_packets(
    ensemble: containers.DockerEnsemble, sid: int
) -> Iterator[None]:
    """Drop all packets that a container receives from the other two."""
    pid = str(ensemble.docker(sid).attrs["State"]["Pid"])
    iptables = ["nsenter", "-t", pid, "-n", "iptables"]
    for other in set(SIDS) - {sid}:
        _, address = network_address(ensemble.docker(other))
        subprocess.run(
            [*iptables, "-A", "INPUT", "-s", address, "-j", "DROP"], check=True
        )
    try:
        yield
        listing = subprocess.run(
            [*iptables, "-vnxL", "INPUT"], check=True, capture_output=True, text=True
        ).stdout
        packets = [int(row.split()[0]) for row in listing.splitlines() if "DROP" in row]
        assert sum(packets) > 0, f"void: nothing was dropped\n{listing}"
    finally:
        subprocess.run([*iptables, "-F", "INPUT"], check=True)


class Fault(NamedTuple):
    """A network fault to apply to the leader."""

    name: str
    inject: Callable[[containers.DockerEnsemble, int], AbstractContextManager[None]]


# tick 0.5 s: syncLimit is 5 s of silence, initLimit 10 s.  A leader that hears
# nobody still sends its votes, so the others elect it once more and call it in
# vain for initLimit before they do without it.
FAULTS = [
    Fault("off the network", disconnected),
    Fault("deaf by iptables DROP", dropping_peer_packets),
]


@pytest.mark.parametrize("fault", FAULTS, ids=[fault.name for fault in FAULTS])
def test_a_real_partition_of_the_leader_loses_nothing(
    ensemble: containers.DockerEnsemble,
    tmp_path: Path,
    seed: int,
    fault: Fault,
):
    if fault.inject is dropping_peer_packets and (
        os.getuid() or not shutil.which("iptables")
    ):
        pytest.skip("iptables in a container's network needs root and iptables")
    leader_sid = ensemble.leader()
    ensemble.wait_serving()
    rest = [sid for sid in SIDS if sid != leader_sid]
    endpoints = [
        (network_address(ensemble.docker(sid))[1], 2181) for sid in (*rest, leader_sid)
    ]
    with Workload(endpoints, seed, timeout_ms=4000) as work:
        work.wait_acknowledged(time.monotonic())
        with fault.inject(ensemble, leader_sid):
            cut_at = time.monotonic()
            wait_for(lambda: _has_leader(ensemble, rest), "the majority leads")
            write = work.wait_acknowledged(cut_at)
            wait_for(
                lambda: not ensemble.mode(leader_sid), f"{leader_sid} serves nobody"
            )
        wait_for(
            lambda: ensemble.mode(leader_sid) == "follower", f"{leader_sid} follows"
        )
        work.wait_for_more(WRITES_MIN)
    read_all_znodes(
        work.history, [(network_address(ensemble.docker(sid))[1], 2181) for sid in SIDS]
    )
    logs = _logs_of(ensemble, tmp_path / "end")
    stage = f"containers: leader {fault.name}"
    check_against_logs(stage, work.history, merged_history(logs), tmp_path)
    assert write.returned is not None
    elapsed_s = write.returned - cut_at
    figures.record_figure(stage, "majority serves after", f"{elapsed_s:.2f} s")


@pytest.mark.parametrize("how", ["kill", "pause"])
def test_containers_that_are_killed_or_paused_lose_nothing(
    ensemble: containers.DockerEnsemble, tmp_path: Path, seed: int, how: str
):
    faults = KILL_COUNT if how == "kill" else 1
    ensemble.leader()
    ensemble.wait_serving()
    endpoints = [(network_address(ensemble.docker(sid))[1], 2181) for sid in SIDS]
    rejoin_times, logs = [], []
    with Workload(endpoints, seed, timeout_ms=4000) as work:
        work.wait_acknowledged(time.monotonic())
        for number in range(faults):
            leader_sid = ensemble.leader()
            victim = leader_sid if number % 2 == 0 else leader_sid % len(SIDS) + 1
            injected_at = time.monotonic()
            if how == "kill":
                ensemble.docker(victim).kill()
            else:
                ensemble.docker(victim).pause()
            write = work.wait_acknowledged(injected_at + 0.1)
            assert write.returned is not None
            rejoin_times.append(write.returned - injected_at)
            if how == "kill":
                # A SNAP at the return replaces the log: keep what all three hold.
                logs += _logs_of(ensemble, tmp_path / f"fault{number}")
                ensemble.docker(victim).start()
            else:
                time.sleep(max(0.0, injected_at + PAUSE_S - time.monotonic()))
                ensemble.docker(victim).unpause()
            ensemble.wait_serving()
            work.wait_for_more(WRITES_MIN // faults + 1)
    read_all_znodes(work.history, endpoints)
    logs += _logs_of(ensemble, tmp_path / "end")
    stage = f"containers: {how}"
    check_against_logs(stage, work.history, merged_history(logs), tmp_path)
    figures.record_figure(
        stage,
        "times; served again after, worst",
        f"{faults}; {max(rejoin_times):.2f} s",
    )


def _has_leader(ensemble: containers.DockerEnsemble, sids: list[int]) -> bool:
    return any(ensemble.mode(sid) == "leader" for sid in sids)


def _logs_of(ensemble: containers.DockerEnsemble, target: Path) -> list[Path]:
    """Copy the transaction logs out of all three containers, running or not."""
    folders = [target / str(sid) / "version-2" for sid in SIDS]
    for sid, folder in zip(SIDS, folders, strict=True):
        folder.parent.mkdir(parents=True)
        source = f"{ensemble.docker(sid).id}:/datalog/version-2"
        command = ["docker", "cp", "-q", source, str(folder.parent)]
        subprocess.run(command, check=True)
    return folders
