"""A solution of the assignment primary-backup."""

import json
import queue
import socket
import socketserver
import sys
import threading
from contextlib import suppress

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NoNodeError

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
                for member in set(zk.retry(zk.get_children, "/store")) - {own}:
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
zk.ensure_path("/store")
own_port = str(server.server_address[1]).encode()
path = zk.create("/store/n-", own_port, ephemeral=True, sequence=True)
own = path.rpartition("/")[2]

while True:
    with suppress(ConnectionLoss):
        primary = min(zk.get_children("/store", watch=news.put))
        if not role and primary != own:
            for key, value in json.loads(ask(primary, "DUMP") or "{}").items():
                data.setdefault(key, value)  # a COPY is at least as new
        new_role = "PRIMARY" if primary == own else "BACKUP"
        if new_role != role:
            role = new_role
            print(role)
    if news.get() == KazooState.LOST:
        sys.exit("the session has expired")
