"""A kazoo client that sends the requests in NAME.in, and keeps a journal, NAME.out."""

import json
import sys
import time
from pathlib import Path

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, SessionExpiredError, ZookeeperError

HOSTS, NAME = sys.argv[1:]
CHANGES = {"CREATED": "CREATED", "DELETED": "DELETED", "CHANGED": "DATA_CHANGED"}
ERRORS = {"NoNodeError": "NO_NODE", "NodeExistsError": "NODE_EXISTS"}
journal = Path(f"{NAME}.out").open("a", buffering=1)  # noqa: SIM115
requests = Path(f"{NAME}.in").open()  # noqa: SIM115
requests.read()  # those of earlier runs
zk = KazooClient(HOSTS, timeout=4, connection_retry={"max_tries": -1, "max_delay": 0.5})
session = 0


def write(what, *detail):
    journal.write(json.dumps([what, session, detail]) + "\n")


def on_state(state):
    global session  # noqa: PLW0603
    if state == KazooState.CONNECTED:
        session = zk.client_id[0]
        port = zk._connection._socket.getpeername()[1]
        ports = [int(host.rpartition(":")[2]) for host in HOSTS.split(",")]
        write("connected", ports.index(port) + 1)
    else:
        write("expired" if state == KazooState.LOST else "disconnected")


def on_event(event):
    if event.type != "NONE":  # which says that kazoo has dropped the watch
        write(
            "notified",
            f"NODE_{CHANGES.get(event.type, 'CHILDREN_CHANGED')}",
            event.path,
        )


def send(op, *arguments):
    path = next(word for word in arguments if word.startswith("/"))
    name, call = {
        "create": ("create", lambda: zk.create(path, ephemeral="-e" in arguments)),
        "delete": ("delete", lambda: zk.delete(path)),
        "set": ("set", lambda: zk.set(path, b"v")),
        "get": ("get", lambda: zk.get(path, on_event)),
        "stat": ("exists", lambda: zk.exists(path, on_event)),
        "ls": ("children", lambda: zk.get_children(path, on_event)),
    }[op]
    write("sent", name, path)
    try:
        result = "NO_NODE" if call() is None else "ok"
    except (ConnectionLoss, SessionExpiredError):
        result = "unknown"
    except ZookeeperError as error:
        result = ERRORS.get(type(error).__name__, type(error).__name__)
    write("replied", name, path, result)


write("started")
zk.add_listener(on_state)
zk.start(timeout=None)
while True:
    if line := requests.readline():
        send(*line.split())
    else:
        time.sleep(0.02)
