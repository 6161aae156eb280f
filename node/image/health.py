"""The container's health check: in a quorum, only alive, or unresponsive.

The check sends `srvr`, the only four-letter word that ZooKeeper allows by default.  If
`srvr` is disabled, it queries the AdminServer instead.  The official image has no
health check: docker-library/zookeeper #79.
"""

import json
import socket
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from node.config.config import ADMIN_PORT, Config, ConfigError, load_config, read_config
from node.config.dynamic_files import without_members
from node.config.properties import decode_settings
from node.image.dialects import CLIENT_PORT

SERVING, ALIVE, SILENT = "serving", "alive", "silent"
_TIMEOUT_S = 2
_NOT_ALLOWED_REPLY = "is not executed because it is not in the whitelist"


def health(path: str) -> tuple[str, str]:
    """Return the health of the node with this zoo.cfg, and a message about it."""
    try:
        config = _config(path)
    except (ConfigError, OSError) as error:
        return SILENT, str(error)
    try:
        reply = _query_srvr(config) if config.client_port else _NOT_ALLOWED_REPLY
        if "Mode: " in reply:
            return SERVING, f"serves as {reply.partition('Mode: ')[2].split()[0]}"
        if _NOT_ALLOWED_REPLY not in reply:
            return ALIVE, "alive, serves nobody: no quorum"
        return _health_by_http(config)
    except (OSError, HTTPException, ValueError) as error:
        return SILENT, f"does not answer: {error}"


def in_swarm(interfaces_dir: Path = Path("/sys/class/net")) -> bool:
    """Return whether this container is on an overlay network, as a swarm's tasks are.

    Docker Swarm publishes a task's DNS name only once the task is healthy, so the
    health check cannot wait for a quorum there.  Docker does not tell a container that
    it is a swarm task, but gives it two interfaces with different MTUs: the overlay
    network's is smaller by the tunnel's overhead.
    """
    return len({path.read_text() for path in interfaces_dir.glob("eth*/mtu")}) > 1


def _config(path: str) -> Config:
    """Read zoo.cfg, even if its member list does not include this server (yet)."""
    try:
        return load_config(path)
    except ConfigError as error:
        try:
            text = without_members(decode_settings(Path(path).read_bytes()))
        except ValueError:
            raise error from None
        client_port = "" if "clientPort=" in text else f"clientPort={CLIENT_PORT}\n"
        standalone = "standaloneEnabled=true\n"  # or a list of nobody would be refused
        return read_config(path, f"{text}\n{client_port}{standalone}")


def _query_srvr(config: Config) -> str:
    address = (config.client_host or "127.0.0.1", config.client_port)
    with socket.create_connection(address, _TIMEOUT_S) as connection:
        connection.sendall(b"srvr")
        return b"".join(iter(lambda: connection.recv(4096), b"")).decode()


def _health_by_http(config: Config) -> tuple[str, str]:
    """Query the AdminServer, for servers where `srvr` is not allowed."""
    if not config.flag("admin.enableServer", default=True):
        return SERVING, "whether it serves nobody may ask: neither srvr nor AdminServer"
    host = config.extra.get("admin.serverAddress", "127.0.0.1")
    port = config.number("admin.serverPort", ADMIN_PORT)
    connection = HTTPConnection(
        "127.0.0.1" if host == "0.0.0.0" else host, port, timeout=_TIMEOUT_S
    )
    try:
        prefix = config.extra.get("admin.commandURL", "/commands")
        connection.request("GET", f"{prefix}/server_stats")
        answer = json.loads(connection.getresponse().read())
    finally:
        connection.close()
    if answer.get("error"):
        return ALIVE, f"alive, serves nobody: {answer['error']}"
    return SERVING, f"serves as {answer['server_stats']['server_state']}"
