"""A simulated lab whose named clients keep journals."""

import json
import struct
from random import Random

from labctl.base.system import clock
from labctl.core.clients.client import Client
from node.wire.client import Err, EventType
from tests.labctl.core.narration.stories import moves
from tests.labctl.core.narration.stories.judge import (
    Entry,
    Servers,
    check_picture,
    check_story,
    drawn,
)

_SECONDS = (2, 5, 8, 14)  # sessions last 4 or 10, and the servers' patience 10


class JournalledLab:
    def __init__(self, box, monkeypatch):
        self.box = box
        self.journal = []
        self.watches_drawn = 0
        self._entries = None
        self._clients = {}  # by name: the one that runs
        for method in ("_on_connected", "_on_watch_event"):
            self._spy(monkeypatch, method, is_after=True)
        for method in ("_disconnect", "_reset_session", "close_session", "_receive"):
            self._spy(monkeypatch, method, is_after=False)
        self._run("up")
        self._run("do 'create /q'")
        nodes = self.json_of("status")["nodes"]
        self._sids = {int(n["client"].rpartition(":")[2]): n["id"] for n in nodes}

    def play(self, *lines):
        for line in lines:
            if line.endswith("--crash"):
                self._crash(line.split()[1].removeprefix("client:"), line)
            else:
                self._run(line)
            servers, journal, records = self._at_rest()
            self._entries = drawn(records, self._entries)
            self.watches_drawn += check_picture(self._entries, journal, servers)

    def judge(self):
        """End all faults, and compare the story."""
        self.play("heal --all", "start all", "wait 15s")
        servers, journal, records = self._at_rest()
        return check_story(records, journal, servers)

    def json_of(self, command):
        return json.loads(self.box.run(f"{command} --json").out)

    def _run(self, line):
        print(line)  # noqa: T201  (shown with a failure)
        result = self.box.run(line, mute=True)
        assert result.code != 2, result.err
        return result

    def _crash(self, name, line):
        if not self._run(line).code and (client := self._clients.pop(name)).session:
            self.journal.append(Entry(name, "killed", client.session))

    def _at_rest(self):
        """Asking takes simulated time, in which a timeout may strike."""
        while True:
            before = Servers.ask(self.json_of), len(self.journal)
            records = self.box.records()
            if before == (Servers.ask(self.json_of), len(self.journal)):
                return before[0], list(self.journal), records

    def _spy(self, monkeypatch, method, *, is_after):
        original = getattr(Client, method)

        def spy(client, *args, **fields):
            if client.name and not is_after:
                self._write(client, method, args)
            result = original(client, *args, **fields)
            if client.name and is_after:
                self._write(client, method, args)
            return result

        monkeypatch.setattr(Client, method, spy)

    def _write(self, client, method, args):
        def add(what, *detail):
            entry = Entry(client.name, what, client.session, detail, clock.now_ms())
            self.journal.append(entry)

        if method == "_on_connected":
            self._clients[client.name] = client
            add("connected", self._sids[client.endpoint])
            for path in set().union(*client.watched_paths):
                add("watches", path)
        elif method == "_on_watch_event":
            event = client.history.events[-1]
            add("notified", _name_in(EventType, event.kind), event.path)
        elif method == "_disconnect" and client.writer is not None:
            add("disconnected")
            for call in client.calls.values():
                add("replied", call.kind, call.path, "unknown")
        elif method == "_receive":
            xid, _, err = struct.unpack_from(">iqi", args[0])
            if call := client.calls.get(xid):
                add(
                    "replied", call.kind, call.path, _name_in(Err, err) if err else "ok"
                )
        elif method == "_reset_session":
            add("expired")
        elif method == "close_session":
            add("closed")


def _name_in(constants, value):
    return next(name for name, other in vars(constants).items() if other == value)


def random_moves(seed, count=24):
    rng = Random(seed)
    for _ in range(count):
        name = rng.choice(moves.CLIENTS)
        options = f"--client {name} --session-timeout {rng.choice((4, 4, 10))}s"
        choices = {
            f"do {options} '{moves.request(rng, name)}'": 12,
            moves.server_fault(rng, _SECONDS): 3,
            moves.client_fault(rng, name, _SECONDS): 3,
            f"wait {rng.choice(_SECONDS)}s": 1,
            "heal --all": 2,
            "start down": 2,
        }
        yield rng.choices([*choices], [*choices.values()])[0]
