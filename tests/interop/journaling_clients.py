"""kazoo and Apache's Java client, each with its own journal of what it was told.

Input:   create PATH DATA MODE | set PATH DATA VERSION | delete PATH -
         get|exists|children PATH watch|- | flood PREFIX COUNT | mark PATH
Output:  reply OP PATH ERROR_CODE ANSWER | lost OP PATH | event TYPE PATH
         session ID | marked

Run as a script, this module is the kazoo client. It imports nothing of the lab.
"""

import subprocess
import sys
import threading
from pathlib import Path

TIMEOUT_S = 120


class JournalingClient:
    """A client process, and the lines that it has printed."""

    def __init__(self, library, hosts):
        command = [sys.executable, "-P", __file__]
        if library == "java":
            from tools.harness.java import java_main

            command = java_main(str(Path(__file__).with_name("JournalingClient.java")))
        self.process = subprocess.Popen(
            [*command, hosts],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        self.journal = []
        self._marks = threading.Semaphore(0)
        self._reader = threading.Thread(target=self._read)
        self._reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self._reader.join()
        self.process.communicate()

    def _read(self):
        for line in self.process.stdout:
            self.journal.append(line.rstrip("\n").split(" "))
            if line == "marked\n":
                self._marks.release()

    def send(self, lines):
        self.process.stdin.writelines(f"{line}\n" for line in lines)
        self.process.stdin.flush()

    def await_mark(self):
        assert self._marks.acquire(timeout=TIMEOUT_S), self.journal[-5:]


class _Kazoo:
    def __init__(self, hosts):
        from kazoo.client import KazooClient

        self.client = KazooClient(hosts, timeout=10)
        self.client.start(TIMEOUT_S)
        self._output = threading.Lock()

    def print(self, *words):
        with self._output:
            sys.stdout.write(" ".join(map(str, words)) + "\n")
            sys.stdout.flush()

    def notified(self, event):
        types = {"CREATED": 1, "DELETED": 2, "CHANGED": 3, "CHILD": 4}
        if event.type in types:
            self.print("event", types[event.type], event.path)

    def request(self, op, path, *rest):
        """Send one request, and return whether a server has answered it."""
        from kazoo.exceptions import ConnectionLoss, SessionExpiredError, ZookeeperError

        try:
            self.print("reply", op, path, 0, self.answer(op, path, *rest))
        except (ConnectionLoss, SessionExpiredError):
            self.print("lost", op, path)
            return False
        except ZookeeperError as error:
            self.print("reply", op, path, error.code, "")
        if session := self.client.client_id:
            self.print("session", session[0])
        return True

    def answer(self, op, path, word, number="0"):
        from kazoo.exceptions import NoNodeError

        client = self.client
        watch = self.notified if word == "watch" else None
        if op == "create":
            ephemeral, sequence = bool(int(number) & 1), bool(int(number) & 2)
            return client.create(path, word.encode(), None, ephemeral, sequence)
        if op == "set":
            return client.set(path, word.encode(), int(number)).mzxid
        if op == "get":
            return client.get(path, watch)[0].decode()
        if op == "children":
            return ",".join(sorted(client.get_children(path, watch)))
        if op == "delete":
            client.delete(path)
        elif client.exists(path, watch) is None:
            raise NoNodeError
        return ""

    def flood(self, prefix, count):
        paths = [f"{prefix}{number}" for number in range(int(count))]
        for path, reply in [(path, self.client.exists_async(path)) for path in paths]:
            self.print("reply exists", path, 0 if reply.get() else -101, "")

    def mark(self, path):
        """Catch up with the leader, and print the notifications so far."""
        from kazoo.protocol.states import Callback

        while not self.request("create", path, "-", "2"):
            threading.Event().wait(0.05)  # requests fail at once after an expiry
        self.client.handler.dispatch_callback(Callback("watch", self.print, ["marked"]))


if __name__ == "__main__":
    kazoo = _Kazoo(sys.argv[1])
    for name, *arguments in map(str.split, sys.stdin):
        if name in ("flood", "mark"):
            getattr(kazoo, name)(*arguments)
        else:
            kazoo.request(name, *arguments)
