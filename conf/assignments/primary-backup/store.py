"""A replica of a primary-backup store; README.md has the task.

labctl run A,B -- python3 store.py "{connect}"
"""

import queue
import socket
import socketserver
import sys
import threading

from kazoo.client import KazooClient

data = {}


def ask(port, request, timeout_s=1):
    """Send a request to another replica; OSError if it does not answer in time."""
    with socket.create_connection(("127.0.0.1", port), timeout_s) as connection:
        connection.sendall(f"{request}\n".encode())
        return connection.makefile().readline().strip()


def answer(request):
    """Return the answer to one request. Each connection has a thread of its own."""
    # Your code: refuse clients as a backup, and copy writes as the primary.
    match request.split():
        case ["PUT", key, value]:
            data[key] = value
            return "OK"
        case ["GET", key]:
            return f"VALUE {data[key]}" if key in data else "NONE"
    return "ERROR"


class Handler(socketserver.StreamRequestHandler):
    """Serves one connection."""

    def handle(self):
        """Answer each line with one line."""
        for line in self.rfile:
            self.wfile.write(f"{answer(line.decode())}\n".encode())


server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
server.daemon_threads = True
threading.Thread(target=server.serve_forever, daemon=True).start()
port = server.server_address[1]
print("PORT", port)

news = queue.SimpleQueue()  # from watches, and from the session's listener
zk = KazooClient(hosts=sys.argv[1], timeout=4)
zk.start()
zk.add_listener(news.put)
zk.retry(zk.ensure_path, "/store")  # repeats the call until it gets a reply

# Your code: join /store, with zk.create(…).

while True:
    # Your code: find your role, watch with watch=news.put, and print the role.
    print("PRIMARY")
    news.get()
