"""After its leader dies, Java on a real slow link elects whom `labctl delay` elects.

Not every kernel has netem. So this file runs itself in a network namespace, where the
servers reach each other through a TUN device that returns each IP packet late.
"""

import asyncio
import json
import os
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from node.zxid import epoch_of
from tests.support.namespaces import in_own_network
from tools.harness.ensemble import LOOPBACK, ROOT, Ensemble
from tools.harness.java import java

pytestmark = [pytest.mark.interop, pytest.mark.full]

NEAR, FAR = "10.0.0.1", "10.0.0.2"
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
SETTINGS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}  # those of a lab


@pytest.mark.parametrize("delay_s", [1, 3])
def test_same_leader_and_epoch_as_java(delay_s, tmp_path):
    command = [*in_own_network(), sys.executable, "-m", __name__, str(delay_s)]
    output = subprocess.check_output([*command, tmp_path], cwd=ROOT)
    with Sandbox(1) as box:
        for line in ("up", f"delay *->* {delay_s}s", "kill 2"):
            assert box.run(line).code == 0
        status = json.loads(box.run("status --json").out)
    assert [status["leader"], status["epoch"]] == json.loads(output) == [3, 2]


def open_mirror():
    """Return a device from which the packets for FAR can be read."""
    import fcntl  # Windows has none, and collects this file too

    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"mirror", IFF_TUN_NO_PI))
    setup = f"link set lo up\naddr add {NEAR}/30 dev mirror\nlink set mirror up"
    subprocess.run(["ip", "-batch", "-"], input=setup.encode(), check=True)
    return device


def reflect(device, delay_s):
    """Send a packet back as if FAR had sent it; that keeps its checksums valid."""
    packet = os.read(device, 1 << 16)
    swapped = packet[:12] + packet[16:20] + packet[12:16] + packet[20:]
    asyncio.get_running_loop().call_later(delay_s, os.write, device, swapped)


async def kill_java_leader(delay_s, folder):
    """Return the next leader and its epoch."""
    device, loop = open_mirror(), asyncio.get_running_loop()
    settings = SETTINGS | {"quorumListenOnAllIPs": "true"}
    with Ensemble(folder, [java] * 3, settings=settings) as servers:
        for server in servers.servers:
            text = server.config.read_text()
            server.config.write_text(text.replace(f"={LOOPBACK}:", f"={FAR}:"))
        loop.add_reader(device, reflect, device, 0)
        old_leader = await asyncio.to_thread(servers.start, 1, 2)
        await asyncio.to_thread(servers.start, 3)
        loop.add_reader(device, reflect, device, delay_s)
        old_leader.kill()
        await asyncio.to_thread(servers.leader)  # until then, n1 may still follow n2
        leader = await asyncio.to_thread(servers.wait_serving, 1, 3)
        return leader.sid, epoch_of(leader.zxid())


if __name__ == "__main__":
    outcome = asyncio.run(kill_java_leader(int(sys.argv[1]), Path(sys.argv[2])))
    json.dump(outcome, sys.stdout)
