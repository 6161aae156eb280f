"""Plays seeded mixes of labctl commands, Docker commands and signals on a real lab.

The judges do not use labctl: they are the engine or the process table, each server's
`srvr`, and a write by kazoo.
"""

import gzip
import json
import re
import signal
import socket
import subprocess
import sys
from contextlib import ExitStack, closing, suppress
from itertools import islice, takewhile
from random import Random
from threading import Thread

import docker
import psutil
from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError

from labctl.core.lab.runs import load
from tests.docker.engine import base_image
from tests.labctl.web.pictures.recorded_frames import check_frames
from tests.support.messages import pattern_of, says
from tools.harness.kazoos import connected
from tools.harness.waiting import wait_for

SIDS = (1, 2, 3)
KILLED = "outside.killed"
STOPPED = "outside.stopped"
STARTED = "outside.NodeStartedOutside"
PAUSED = "outside.NodePaused"
RESUMED = "outside.NodeResumed"
REMOVED = "outside.removed"
DISCONNECTED = "outside.FaultSet"
RECONNECTED = "outside.FaultHealed"
GONE = "outside.gone"
# The messages that attribute a change to something other than labctl.
OUTSIDE_KEYS = (
    *(KILLED, STOPPED, STARTED, PAUSED, RESUMED, REMOVED, DISCONNECTED, RECONNECTED),
    *("outside.timed", "outside.estimated", "FaultHealed.outside"),
    *(f"NodeEnded.outside.{how}.why" for how in ("killed", "stopped", "removed")),
)
GONE_KEYS = (GONE, "NodeEnded.outside.gone.why")
# For each condition: the action, the new condition, what `why` says, and the events.
LABCTL_ACTIONS = {
    "up": [
        ("labctl kill", "down", "", ["NodeEnded"]),
        ("labctl pause", "paused", "", ["NodePaused"]),
    ],
    "down": [("labctl start", "up", "", [])],
    "removed": [("labctl start", "up", "", [])],
    "paused": [("labctl heal", "up", "", ["NodeResumed"])],
    "disconnected": [("labctl heal", "up", "", [])],
}
DOCKER_ACTIONS = {
    "up": [
        ("kill", "down", KILLED, ["NodeEnded"]),
        ("stop", "down", STOPPED, ["NodeEnded"]),
        ("rm -f", "removed", REMOVED, ["NodeEnded"]),
        ("restart", "up", STARTED, ["NodeEnded", "NodeStartedOutside"]),
        ("pause", "paused", PAUSED, ["NodePaused"]),
        ("network disconnect", "disconnected", DISCONNECTED, []),
    ],
    "down": [("start", "up", STARTED, ["NodeStartedOutside"])],
    "paused": [("unpause", "up", RESUMED, ["NodeResumed"])],
    "disconnected": [("network connect", "up", RECONNECTED, [])],
}
PROCESS_ACTIONS = {
    "up": [
        ("SIGKILL", "down", GONE, ["NodeEnded"]),
        ("SIGTERM", "down", STOPPED, ["NodeEnded"]),
        ("SIGSTOP", "paused", PAUSED, ["NodePaused"]),
    ],
    "down": [("start", "up", STARTED, ["NodeStartedOutside"])],
    "paused": [("SIGCONT", "up", RESUMED, ["NodeResumed"])],
}
LIFE_EVENTS = ("NodeEnded", "NodeStartedOutside", "NodePaused", "NodeResumed")


class Containers:
    actions = DOCKER_ACTIONS

    def __init__(self, cli, cleanup):
        self.prefix = f"quorumlab-{cli.environment['LABCTL_LAB']}"
        self.client = cleanup.enter_context(closing(docker.from_env()))

    def act(self, action, sid):
        network = [self.prefix] if action.startswith("network") else []
        command = ["docker", *action.split(), *network, f"{self.prefix}-{sid}"]
        subprocess.run(command, check=True, capture_output=True)

    def condition(self, sid):
        try:
            container = self.client.containers.get(f"{self.prefix}-{sid}")
        except docker.errors.NotFound:
            return "removed"
        if container.status != "running":
            return "paused" if container.status == "paused" else "down"
        is_connected = self.prefix in container.attrs["NetworkSettings"]["Networks"]
        return "up" if is_connected else "disconnected"

    def forget(self):
        """Push everything out of the engine's memory of 256 events."""
        names = [f"{self.prefix}-{sid}" for sid in SIDS if self.condition(sid) == "up"]
        image = "" if names else base_image()
        for _ in range(256):
            if names:  # this only prepares a command, which is the cheapest event
                self.client.api.exec_create(names[0], "true")
            else:
                self.client.api.tag(image, self.prefix)
        if not names:
            self.client.images.remove(self.prefix)


class Processes:
    actions = PROCESS_ACTIONS

    def __init__(self, cli, cleanup):
        self.cli = cli
        self.cleanup = cleanup

    def act(self, action, sid):
        if action != "start":
            self._process(sid).send_signal(signal.Signals[action])
            return
        command = [sys.executable, "-m", "node", self._config(sid)]
        server = subprocess.Popen(
            command, env=self.cli.environment, stdout=subprocess.DEVNULL
        )
        self.cleanup.enter_context(server)
        self.cleanup.callback(server.kill)

    def condition(self, sid):
        with suppress(psutil.Error):
            if process := self._process(sid):
                return "paused" if process.status() == psutil.STATUS_STOPPED else "up"
        return "down"

    def forget(self):
        """Do nothing: the system keeps no history."""

    def _config(self, sid):
        return str(self.cli.home / f"labs/default/n{sid}/zoo.cfg")

    def _process(self, sid):
        for process in psutil.process_iter(["cmdline"]):
            if self._config(sid) in (process.info["cmdline"] or ()):
                return process
        return None


def blames_the_outside(text):
    return any(says(text, key) for key in OUTSIDE_KEYS + GONE_KEYS)


def srvr_state(port):
    with suppress(OSError), socket.create_connection(("127.0.0.1", port), 5) as link:
        link.sendall(b"srvr")
        answer = b"".join(iter(lambda: link.recv(4096), b"")).decode()
        states = {
            "Mode: leader": "LEADING",
            "Mode: follower": "FOLLOWING",
            "not currently": "LOOKING",
        }
        return next((state for text, state in states.items() if text in answer), None)
    return None


class Game:
    """A running lab, with what the test has done to it."""

    def __init__(self, cli, cleanup: ExitStack, *, watching, patient=False):
        self.cli = cli
        spec = cli.home.parent / "lab.yaml"
        spec.write_text(
            "apiVersion: labctl/v1\nkind: Lab\n"
            "settings: {tickTime: 500, syncLimit: 8, maxSessionTimeout: 60000}"
        )
        cli.up(*(["--patient"] if patient else ["-f", str(spec)]))
        self.cleanup = cleanup
        self.servers = (Containers if cli.runtime == "docker" else Processes)(
            cli, cleanup
        )
        self.conditions = dict.fromkeys(SIDS, "up")
        self.expected_events = []
        self.watched = self._watch(cleanup) if watching else None

    def _watch(self, cleanup):
        watch = cleanup.enter_context(self.cli.popen("watch", "-v", "--json"))
        lines = []
        reader = Thread(target=lines.extend, args=[map(json.loads, watch.stdout)])
        reader.start()
        cleanup.callback(reader.join)
        cleanup.callback(watch.kill)
        wait_for(lambda: self.cli.ok("do", "ls /") and lines, "watch shows a request")
        return lines

    def play(self, seed, steps):
        rng = Random(seed)
        for _ in range(steps):
            broken = [sid for sid in SIDS if self.conditions[sid] != "up"]
            sid = rng.choice([*SIDS, *broken])
            self.step(rng.choice(self._actions(sid))[0], sid)

    def play_before_the_timeout(self, seed):
        """Silence servers of a patient lab, ask at once, and follow the advice."""
        rng = Random(seed)
        first, second, third = rng.sample(SIDS, 3)
        is_docker = self.cli.runtime == "docker"
        pause = "pause" if is_docker else "SIGSTOP"
        actions = {first: pause, second: rng.choice([pause, None])}
        if rng.random() < 0.3:
            self.step("kill" if is_docker else "SIGKILL", second)
            del actions[second]
        elif is_docker:
            actions[first] = rng.choice([pause, "network disconnect"])
        client = self.cleanup.enter_context(connected(f"127.0.0.1:{self._port(third)}"))
        for sid, action in actions.items():
            if action:
                sys.stdout.write(f"{action} {sid}\n")
                self.servers.act(action, sid)
                wait_for(lambda sid=sid: self.servers.condition(sid) != "up", action)
        write = client.create_async("/early")
        if self._agreed_verdict():
            assert write.get()
            return
        assert not (write.ready() and write.successful())
        for command in re.findall(r"labctl (\w+ [-\w,]*\w)", self._why()["repair"]):
            self.cli.ok(*command.split())
        with connected(f"127.0.0.1:{self._port(third)}") as client:
            assert client.create("/repaired")

    def _agreed_verdict(self):
        """Return whether a write can commit, which all views must say alike."""
        can_commit = self.cli.status()["can_commit"]
        verdict = pattern_of("verdict.yes" if can_commit else "verdict.stalled")
        answer = self._why()
        status = self.cli.ok("status")
        assert re.match(("✓ " if can_commit else "✗ ") + verdict, status), status
        state_key = "why.quorum" if can_commit else "verdict.stalled"
        assert says(answer["state"], state_key), answer
        assert (answer["waiting"] or "") in " ".join(status.split()), (answer, status)
        assert not re.search("pause-n|unplug", status), "it is said twice"
        assert not says(status, "status.silent"), "it is said twice"
        with self.cli.popen("watch") as watch:
            try:
                _heading, _gap, first_line = islice(watch.stdout, 3)
                assert first_line.strip() == status.splitlines()[0]
            finally:
                watch.kill()
        path = self.cli.home.parent / "run.jsonl"
        self.cli.ok("export", "--format", "jsonl", "-o", str(path))
        scene = check_frames(load(path), is_complete=False)
        assert scene["quorum"] == can_commit
        assert bool(scene["timers"]) != can_commit
        return can_commit

    def _actions(self, sid):
        condition = self.conditions[sid]
        return LABCTL_ACTIONS[condition] + self.servers.actions.get(condition, [])

    def step(self, action, sid):
        sys.stdout.write(f"{action} {sid}\n")
        _, condition, key, kinds = next(a for a in self._actions(sid) if a[0] == action)
        leader = self._leader(self._settled_states())
        if action == "labctl heal":
            faults = self.cli.status()["faults"]
            (fault,) = (
                f for f in faults if f["nodes"] == [sid] or f["id"] == f"net-n{sid}"
            )
            self.cli.ok("heal", fault["id"])
        elif action.startswith("labctl"):
            self.cli.ok(action.split()[1], str(sid))
        else:
            self.servers.act(action, sid)
        self.conditions[sid] = condition
        self.expected_events += [(kind, sid) for kind in kinds]
        wait_for(
            lambda: self.servers.condition(sid) == condition, f"n{sid} {condition}"
        )
        states = self._settled_states()
        if self.watched is None and key:
            self.servers.forget()
        self._check_status(states)
        self._check_write(states)
        self._check_why(action, sid, key)
        if sid == leader and condition != "up" and self._leader(states):
            self._check_election_cause(action)
        if self.watched is not None:
            self._check_watch()

    def _port(self, sid):
        return self.cli.base_port + sid - 1

    @staticmethod
    def _leader(states):
        return next((sid for sid in states if states[sid] == "LEADING"), None)

    def _settled_states(self):
        sids = [sid for sid in SIDS if self.conditions[sid] == "up"]
        expected = ["LOOKING"] * len(sids)
        if len(sids) > 1:
            expected = ["FOLLOWING"] * (len(sids) - 1) + ["LEADING"]
        states = {}

        def has_settled():
            states.update({sid: srvr_state(self._port(sid)) for sid in sids})
            if sorted(map(str, states.values())) != expected:
                return False
            return len(sids) < 2 or self._follower_count(states) == len(sids) - 1

        wait_for(has_settled, "the servers settle", lambda: states)
        return states

    def _follower_count(self, states):
        address = ("127.0.0.1", self._port(self._leader(states)))
        with socket.create_connection(address) as link, link.makefile() as answer:
            link.sendall(b"mntr")
            count = re.search(r"zk_synced_followers\t(\d+)", answer.read())
        return count and int(count[1])

    def _check_status(self, states):
        status = self.cli.status()
        assert status["leader"] == self._leader(states), status
        assert status["quorum"] == status["can_commit"] == (len(states) > 1), status
        allowed = {
            "down": ["DOWN"],
            "removed": ["DOWN"],
            "paused": ["PAUSED"],
            "disconnected": ["LOOKING", "FOLLOWING", "LEADING"],  # until it notices
        }
        for node in status["nodes"]:
            sid = node["id"]
            assert node["state"] in allowed.get(self.conditions[sid], [states.get(sid)])
            assert node["serving"] == (sid in states and len(states) > 1), status

    def _check_write(self, states):
        hosts = ",".join(f"127.0.0.1:{self._port(sid)}" for sid in states)
        if len(states) > 1:
            with connected(hosts) as client:
                assert client.create("/step", sequence=True)
        elif states:
            client = KazooClient(hosts)
            with suppress(KazooTimeoutError):
                client.start(timeout=0.5)
            assert not client.connected

    def _why(self, *args):
        (answer,) = json.loads(self.cli.ok("why", *args, "--json"))["answers"]
        return answer

    def _check_why(self, action, sid, key):
        answer = self._why(str(sid))
        text = " ".join(answer["failures"])
        if action == "rm -f" and self.watched is not None and says(text, KILLED):
            return  # `watch` saw it between its kill and its removal
        if key:
            assert says(text, key, sid=sid), answer
        else:
            assert not blames_the_outside(text), answer

    def _check_election_cause(self, action):
        answer = self._why()
        root = answer["chain"][0]
        if action.startswith("labctl"):
            assert root["what"].startswith(f"$ {action}"), answer
        else:
            assert blames_the_outside(root["why"] or ""), answer

    def _check_watch(self):
        def shown():
            return [
                (e["kind"], e["node"]) for e in self.watched if e["kind"] in LIFE_EVENTS
            ]

        wait_for(lambda: len(shown()) >= len(self.expected_events), "watch", shown)
        assert shown() == self.expected_events
        lines = [json.dumps(event) for event in self.watched]
        assert len(lines) == len(set(lines))

    def check_recording(self):
        """The saved recording has each action once, in order, and no id twice."""
        self.cli.ok("down", "--yes")
        (path,) = (self.cli.home / "runs").iterdir()
        check_frames(load(path), is_complete=False)
        records = [
            json.loads(line) for line in gzip.decompress(path.read_bytes()).splitlines()
        ]
        ids = [record["id"] for record in records if not record["id"].startswith("m:")]
        assert len(ids) == len(set(ids))
        before_down = takewhile(lambda record: record.get("verb") != "down", records)
        life = [
            (r["event"], r["sid"]) for r in before_down if r["event"] in LIFE_EVENTS
        ]
        assert life == self.expected_events
