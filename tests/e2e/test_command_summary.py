"""A command's final summary agrees with the narration above it."""

import threading
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

from tests.support.messages import says, wording
from tools.harness.labs import Cli

pytestmark = pytest.mark.slow


@contextmanager
def background_writer(cli: Cli) -> Iterator[None]:
    """Keep a client writing in the background."""
    hosts = ",".join(f"127.0.0.1:{cli.base_port + sid}" for sid in range(3))
    client = KazooClient(hosts=hosts, timeout=30)
    client.start(timeout=60)
    client.ensure_path("/busy")
    stop_event = threading.Event()

    def write() -> None:
        while not stop_event.is_set():
            try:
                client.set("/busy", b"")
            except KazooException:
                stop_event.wait(0.05)  # between two leaders

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        stop_event.set()
        writer.join()
        client.stop()
        client.close()


def test_immediate_exit_on_a_full_disk_is_reported_as_such(lab_cli: Cli) -> None:
    with background_writer(lab_cli):
        output = lab_cli.ok("disk", "leader", "--full")
    assert "No space left on device" in output
    assert says(output, "short.LeaderEstablished")
    assert says(output, "fault.struck", nodes="n2")
    result = lab_cli.run("start", "down")
    assert (result.returncode, "labctl heal f" in result.stderr) == (1, True)
    lab_cli.ok("heal", "--all")
    lab_cli.ok("start", "down")


def test_heal_is_not_suggested_once_a_message_loss_fault_is_used_up(
    lab_cli: Cli,
) -> None:
    """The fault drops one PING, so it is used up before the next command runs."""
    lab_cli.ok("cut", "leader->1", "--lose", "PING", "--out-of-model")
    output = lab_cli.ok("cut", "1->3", "--for", "1s")
    assert says(output, "fault.over")
    assert f"{wording('suggest.next')}  labctl kill 2" in output
    assert says(lab_cli.ok("heal", "--all"), "heal.nothing")
