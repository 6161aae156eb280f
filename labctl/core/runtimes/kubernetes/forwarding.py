"""Forwards a lab's local ports to its pods in a cluster.

Connections go through the API server, so clients need no access to the cluster's
network. Commands are short-lived, so a separate process holds the ports until the lab
is gone: `python -m labctl.core.runtimes.kubernetes.forwarding FOLDER`.
"""

import os
import select
import socket
import sys
import threading
import time
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from subprocess import PIPE

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.shipped import python
from labctl.base.system.atomic import write_atomically
from labctl.base.system.ports import LOOPBACK
from labctl.base.system.processes import table
from labctl.base.system.processes.spawn import spawn
from labctl.core.config.config_files import CONTAINER_ADMIN, CONTAINER_CLIENT
from labctl.core.config.topology import load
from labctl.core.files.ownership import is_same_folder
from labctl.core.runtimes.base import wait_until
from labctl.core.runtimes.kubernetes.cluster import Cluster, connect

_PID_FILE = "forwarding.pid"
_CHECK_INTERVAL_S = 1.0  # how often to check that the lab still exists
_LINGER_S = 1.0  # for the reply to a client that has finished sending
_EXIT_TIMEOUT_S = 5.0
_POLL_S = 0.02


def ensure_forwarded(folder: Path) -> None:
    """Make sure that the lab's ports are forwarded; LabError if they are taken."""
    if _pid(folder):
        return
    process = spawn(python("-m", __name__, str(folder)), stdout=PIPE, cwd="/")
    assert process.stdout is not None
    with process.stdout as pipe:
        ready = bool(pipe.read())
    if not ready and not _pid(folder):  # another command may have been quicker
        raise LabError.of("cluster.ports", ENVIRONMENT, hint="port.taken.hint")


def end(folder: Path) -> None:
    """Stop the port forwarder, releasing the lab's local ports."""
    if pid := _pid(folder):
        table.terminate(pid)
        wait_until(lambda: not _pid(folder), _EXIT_TIMEOUT_S, _POLL_S)


def _pid(folder: Path) -> int:
    """Return the pid of the lab's running port forwarder; 0 if there is none."""
    command = table.find(pid) if (pid := _recorded_pid(folder)) else None
    _, _, its_folder = (command or "").partition(f" {__name__} ")
    return pid if is_same_folder(its_folder, folder) else 0


def _recorded_pid(folder: Path) -> int:
    """Return the forwarder pid recorded in the lab's folder; 0 if there is none."""
    with suppress(OSError, ValueError):
        return int((folder / _PID_FILE).read_text(encoding="ascii"))
    return 0


def main(folder: Path) -> None:
    """Forward the lab's ports while its folder records this process's pid."""
    topology = load(folder)
    if topology is None:
        return
    cluster = connect(topology.engine, topology.namespace)
    with ExitStack() as stack:
        listeners: dict[socket.socket, tuple[str, int]] = {}
        for node in topology.nodes:
            pod = f"{topology.prefix}-{node.sid}"
            ports = ((node.client, CONTAINER_CLIENT), (node.admin, CONTAINER_ADMIN))
            for port, pod_port in ports:
                listener = stack.enter_context(_listen(port))
                listeners[listener] = (pod, pod_port)
        write_atomically(folder / _PID_FILE, str(os.getpid()).encode())
        sys.stdout.write("ready\n")
        sys.stdout.flush()
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        while _recorded_pid(folder) == os.getpid():
            for listener in select.select([*listeners], [], [], _CHECK_INTERVAL_S)[0]:
                client, _ = listener.accept()
                args = (cluster, client, *listeners[listener])
                threading.Thread(target=_relay, args=args, daemon=True).start()


def _listen(port: int) -> socket.socket:
    """Bind a port, retrying while a removed lab's forwarder still holds it."""
    deadline = time.monotonic() + 2 * _CHECK_INTERVAL_S
    while True:
        try:
            return socket.create_server((LOOPBACK, port))
        except OSError:
            if time.monotonic() > deadline:
                raise
        time.sleep(_POLL_S)


def _relay(cluster: Cluster, client: socket.socket, pod: str, port: int) -> None:
    """Relay bytes between a client and a pod's port until either side closes."""
    with (
        client,
        suppress(LabError, OSError),
        closing(cluster.connect(pod, port)) as server,
    ):
        peer_by_socket = {client: server, server: client}
        limit_s = None
        while ready := select.select([*peer_by_socket], [], [], limit_s)[0]:
            for side in ready:
                if data := side.recv(1 << 16):
                    peer_by_socket[side].sendall(data)
                elif side is client:
                    del peer_by_socket[client]
                    limit_s = _LINGER_S
                else:
                    return


if __name__ == "__main__":
    main(Path(sys.argv[1]))
