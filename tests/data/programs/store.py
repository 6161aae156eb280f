"""A solution of the assignment primary-backup."""

import json
import queue
import secrets
import socket
import socketserver
import sys
import threading
from contextlib import suppress

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NoNodeError, SessionExpiredError

data = {}
lock = threading.Lock()  # the primary's writes, and the copies that it hands out
role = ""


def ask(member, request):
    """Return a member's answer; None once it has left."""
    while True:
        try:
            port, _ = zk.retry(zk.get, f"/store/{member}")
        except NoNodeError:
            return None
        address = ("127.0.0.1", int(port))
        with suppress(OSError), socket.create_connection(address, 1) as connection:
            connection.sendall(f"{request}\n".encode())
            if reply := connection.makefile().readline().strip():
                return reply
        threading.Event().wait(0.1)


def join(port):
    """Return a new znode of its own. A create whose reply is lost may have worked."""
    prefix = f"{secrets.token_hex(4)}-"
    zk.retry(zk.ensure_path, "/store")
    while True:
        with suppress(ConnectionLoss):
            path = f"/store/{prefix}"
            path = zk.create(path, port.encode(), ephemeral=True, sequence=True)
            return path.rpartition("/")[2]
        zk.retry(zk.sync, "/store")  # its new server may not have the create yet
        for child in zk.retry(zk.get_children, "/store"):
            if child.startswith(prefix):
                return child


def role_among(members):
    """Return this replica's role; a new backup first copies the primary's data."""
    primary = min(members, key=lambda member: member[-10:])
    if not role and primary != own:
        if not (dump := ask(primary, "DUMP")):
            return ""  # the primary has left, so the watch has fired
        for key, value in json.loads(dump).items():
            data.setdefault(key, value)  # a COPY is at least as new
    return "PRIMARY" if primary == own else "BACKUP"


def answer(request):
    match request.split():
        case ["COPY", key, value]:
            data[key] = value
            return "OK"
        case ["DUMP"]:
            with lock:
                return json.dumps(data)
        case _ if role != "PRIMARY":
            return "NOT_PRIMARY"
        case ["PUT", key, value]:
            with lock:
                members = set(zk.retry(zk.get_children, "/store"))
                if own not in members:
                    return "NOT_PRIMARY"
                for member in members - {own}:
                    ask(member, f"COPY {key} {value}")
                data[key] = value
            return "OK"
        case ["GET", key]:
            return f"VALUE {data[key]}" if key in data else "NONE"
    return "ERROR"


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            self.wfile.write(f"{answer(line.decode())}\n".encode())


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
server.daemon_threads = True
threading.Thread(target=server.serve_forever, daemon=True).start()
print("PORT", server.server_address[1])

news = queue.SimpleQueue()
zk = KazooClient(hosts=sys.argv[1], timeout=4)
zk.add_listener(news.put)
zk.start()
with suppress(SessionExpiredError):
    own = join(str(server.server_address[1]))
    while own in (members := zk.retry(zk.get_children, "/store", watch=news.put)):
        new_role = role_among(members)
        if new_role != role:
            role = new_role
            print(role)
        if news.get() == KazooState.LOST:
            break
print("EXPIRED")
