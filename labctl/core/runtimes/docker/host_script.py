"""A script for a swarm's hosts, whose engines a manager cannot reach by itself.

    SOCKET signal CONTAINER NAME   as `control.send_signal` does
    SOCKET remove LABELS           the containers and volumes with these labels (JSON)

It is sent as text and run by whatever Python the image has: standard library only.
"""

import http.client
import json
import socket
import sys
import time
import urllib.parse
from http import HTTPStatus
from typing import Any

assert sys.platform != "win32"  # it runs in our image

_REMOVAL_S = 20.0  # the swarm may be removing the same containers


class Engine(http.client.HTTPConnection):
    """A minimal HTTP client for the local Docker engine's Unix socket."""

    def __init__(self, path: str) -> None:
        super().__init__("engine")
        self.path = path

    def connect(self) -> None:
        """Open the socket."""
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(self.path)

    def call(self, method: str, path: str) -> tuple[int, Any]:
        """Send a Docker API request; return its status and its parsed response."""
        self.request(method, path)
        response = self.getresponse()
        return response.status, json.loads(response.read() or "null")


def send_signal(engine: Engine, container: str, name: str) -> None:
    """Signal a container; exit with the engine's reason if it refuses."""
    path = f"/containers/{container}"
    action = {"STOP": "pause", "CONT": "unpause"}.get(name, f"kill?signal=SIG{name}")
    status, reply = engine.call("POST", f"{path}/{action}")
    if name in ("TERM", "KILL"):
        engine.call("POST", f"{path}/unpause")  # refused unless it is paused
    if status not in (HTTPStatus.NO_CONTENT, HTTPStatus.CONFLICT):  # or it has exited
        sys.exit(reply["message"])


def remove(engine: Engine, labels: dict[str, str]) -> None:
    """Remove containers and volumes; exit with an error unless the volumes are gone."""
    label_filter = json.dumps({"label": [f"{k}={v}" for k, v in labels.items()]})
    filters = "filters=" + urllib.parse.quote(label_filter)

    def volume_names() -> list[str]:
        volumes = engine.call("GET", f"/volumes?{filters}")[1]["Volumes"] or []
        return [str(volume["Name"]) for volume in volumes]

    deadline = time.monotonic() + _REMOVAL_S
    while True:
        for container in engine.call("GET", f"/containers/json?all=1&{filters}")[1]:
            engine.call("DELETE", f"/containers/{container['Id']}?force=1&v=1")
        for name in volume_names():
            engine.call("DELETE", f"/volumes/{name}?force=1")
        if not volume_names():
            return
        if time.monotonic() > deadline:
            sys.exit(f"still in use: {', '.join(volume_names())}")
        time.sleep(0.2)


if __name__ == "__main__":
    _, socket_path, command, *args = sys.argv
    if command == "signal":
        send_signal(Engine(socket_path), *args)
    else:
        remove(Engine(socket_path), json.loads(args[0]))
