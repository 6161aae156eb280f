"""A proxy that makes the Docker engine as slow as one in a busy virtual machine."""

import re
import socket
import threading
import time
from contextlib import contextmanager, nullcontext, suppress
from socketserver import BaseRequestHandler, ThreadingTCPServer

from labctl.core.runtimes.docker.engine import endpoint

_CHANGE_S = 0.3  # longer than an election
_QUERY_S = 0.02
# These take turns, so sending them side by side is not enough.
_QUEUED_REQUEST = re.compile(rb"POST \S+/(kill|pause)\b")


class _Connection(BaseRequestHandler):
    def handle(self):
        with socket.socket(socket.AF_UNIX) as engine, suppress(OSError):
            engine.connect(self.server.engine_path)
            threading.Thread(target=self._respond, args=(engine,), daemon=True).start()
            while data := self.request.recv(1 << 16):
                self._delay(data)
                engine.sendall(data)
            engine.shutdown(socket.SHUT_RDWR)

    def _delay(self, data):
        if data.startswith(b"GET /"):
            time.sleep(_QUERY_S)
        elif data.startswith(b"POST /"):
            with self.server.queue if _QUEUED_REQUEST.match(data) else nullcontext():
                time.sleep(_CHANGE_S)

    def _respond(self, engine):
        with suppress(OSError):
            while data := engine.recv(1 << 16):
                self.request.sendall(data)
            self.request.shutdown(socket.SHUT_WR)


class _Proxy(ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Connection)
        self.engine_path = endpoint().removeprefix("unix://")
        self.queue = threading.Lock()


@contextmanager
def slow_engine():
    """Yield the value for DOCKER_HOST."""
    with _Proxy() as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        try:
            yield f"tcp://127.0.0.1:{proxy.server_address[1]}"
        finally:
            proxy.shutdown()
