"""One real server, ours or Java's, whose peers are played by a test.

The server's limits are an hour long, so the peers may take their time.
"""

import re
import socket
import struct
from contextlib import ExitStack

import pytest

from tests.e2e.reconfiguring import server_line
from tests.vectors import raw
from tests.vectors.client import Client
from tests.vectors.peers import FOLLOWING, LEADING, LOOKING
from tools.harness.ensemble import LONG_TIMEOUT_MS, LOOPBACK, Ensemble, ours
from tools.harness.java import java
from tools.harness.waiting import WAIT_LIMIT_S

FIRST_ZXID = 1 << 32  # of epoch 1
# Both are longer than the final wait. If they are equal, Java ignores its oracle
# when a wait times out.
FIRST_RESEND_MS, RESEND_MS = 300, 400
RESEND_LINE = "Notification time out"
NON_MEMBER = 99
_SETTINGS = {
    "initLimit": 18_000,
    "syncLimit": 18_000,
    "standaloneEnabled": "false",
    "skipACL": "yes",
    "fastleader.minNotificationInterval": FIRST_RESEND_MS,
    "fastleader.maxNotificationInterval": RESEND_MS,
}


def outcomes(*, on_ours, on_java):
    """Run a test on both servers, with the arguments `launcher` and `expected`."""
    cases = [(ours, on_ours), (java, on_java)]
    return pytest.mark.parametrize(
        ("launcher", "expected"), cases, ids=["ours", "java"]
    )


on_both = pytest.mark.parametrize("launcher", [ours, java])


def vote(leader, state=LOOKING, round_=1):
    """Return a vote for a server without history."""
    return raw.Ballot(state, leader, 0, round_, 0)


def send(line, name, zxid, data=None):
    line.send(name, raw.packet(name, zxid, data))


class ScriptedPeers(ExitStack):
    """The peers of server `sid`. Exiting kills the server and closes every socket."""

    def __init__(self, folder, launcher, sid, *, size=3, observers=()):
        super().__init__()
        self.servers = Ensemble(folder, [launcher] * size, observers, _SETTINGS)
        self.enter_context(self.servers)
        self.server = self.servers[sid]
        self.wait_for = self.servers.wait_for
        self.election_lines = {}

    # --- before the start ---

    def configure(self, *lines):
        """Add lines to the server's zoo.cfg; they override earlier ones."""
        with self.server.config.open("a") as config:
            config.writelines(f"{line}\n" for line in lines)

    def member_list(self, sids, version):
        lines = [server_line(self.servers[sid]) for sid in sids]
        return "\n".join([*lines, f"version={version:x}"])

    def store_pending_reconfig(self, old, new):
        """Leave the files as a crash in the middle of a reconfig does."""
        config = self.server.config
        config.write_text(re.sub(r"(?m)^server\..*\n", "", config.read_text()))
        committed = config.with_name("zoo.cfg.dynamic")
        committed.write_text("\n".join(server_line(self.servers[sid]) for sid in old))
        self.configure("reconfigEnabled=true", f"dynamicConfigFile={committed}")
        proposed = self.member_list(new, version=1)
        config.with_name("zoo.cfg.dynamic.next").write_text(proposed)

    def start(self):
        """Start the server, and wait until its election has begun."""
        self.server.start()
        self.wait_for_log("New election")
        if self.server.launcher is not ours and not self.server.observer:
            self.wait_for(lambda: self._votes_from(self.server.sid), "its own vote")

    def wait_for_log(self, text):
        self.wait_for(lambda: text in self.server.log(), f"the server logs '{text}'")

    # --- sockets ---

    def listen(self, port):
        listener = self.enter_context(socket.create_server((LOOPBACK, port)))
        listener.settimeout(WAIT_LIMIT_S)
        return listener

    def accept(self, listener):
        link, _ = listener.accept()
        return raw.RecordingConnection(self.enter_context(link), "peer")

    def dial(self, port):
        def connect():
            try:
                return socket.create_connection((LOOPBACK, port))
            except ConnectionRefusedError:
                return None

        link = self.wait_for(connect, f"port {port} is open")
        return raw.RecordingConnection(self.enter_context(link), "peer")

    def request_session(self):
        """Return a client that has sent its handshake, which is a write."""
        self.wait_for(self.server.mode, "the server serves")
        client = Client.start_handshake(self.server, LONG_TIMEOUT_MS)
        self.enter_context(client.link)
        return client

    # --- election ---

    def greet(self, sid, announced_port):
        line = self.dial(self.server.ports.election)
        line.send("greeting", raw.initial_message(sid, LOOPBACK, announced_port))
        return line

    def election_line(self, sid):
        """Return the election connection of a voter with a higher id."""
        if sid not in self.election_lines:
            self.election_lines[sid] = self.greet(sid, self.servers[sid].ports.election)
        return self.election_lines[sid]

    def send_votes(self, sid, *votes):
        """Send a voter's votes in one segment, and wait until the server has them."""
        total = self._votes_from(sid) + len(votes)
        self.election_line(sid).send("votes", b"".join(map(self._pack, votes)))
        self.wait_for(lambda: self._votes_from(sid) == total, "the votes arrive")
        if self.server.launcher is not ours:
            self.flush_java_queues()

    def flush_java_queues(self):
        """Wait until Java's network threads have passed on all earlier votes.

        The same threads answer a non-member, without involving the election.
        """
        if NON_MEMBER not in self.election_lines:
            unused_port = self.server.ports.admin
            self.election_lines[NON_MEMBER] = self.greet(NON_MEMBER, unused_port)
        line = self.election_lines[NON_MEMBER]
        line.send("question", self._pack(vote(NON_MEMBER)))
        raw.read_notification(line, "answer")

    def decision(self):
        """Return the state in which the first election ended, or None."""
        match = re.search(r"(?m) - (LEADING|FOLLOWING|OBSERVING)$", self.server.log())
        return match and match[1]

    def resends(self):
        return self.server.log().count(RESEND_LINE)

    def settled_state(self):
        """Return the server's decision, or LOOKING if the votes lead to none.

        A server resends only when it has no vote to process and no final wait. The
        first resend may have been under way, and Java counts again after the second.
        """
        enough = self.resends() + 3
        self.wait_for(lambda: self.decision() or self.resends() >= enough, "an outcome")
        return self.decision() or "LOOKING"

    def elect_server(self, *supporters):
        for sid in supporters:
            self.send_votes(sid, vote(self.server.sid))
        assert self.settled_state() == "LEADING"

    def announce_leader(self, leader, *followers):
        """Report a leader that was elected in a round which the server has missed."""
        self.send_votes(leader, vote(leader, LEADING, round_=7))
        for sid in followers:
            self.send_votes(sid, vote(leader, FOLLOWING, round_=7))

    def _pack(self, ballot):
        return raw.notification(ballot, self.member_list([1], version=0).encode())

    def _votes_from(self, sid):
        return len(re.findall(rf"n\.sid:{sid},| {sid} \(n\.sid\)", self.server.log()))

    # --- discovery and synchronization ---

    def register(self, sid, kind="FOLLOWERINFO", accepted_epoch=0):
        """Send a learner's first packet to the server."""
        line = self.dial(self.server.ports.quorum)
        send(line, kind, accepted_epoch << 32, raw.learner_info(sid))
        return line

    def begin_sync(self, sid, kind="FOLLOWERINFO"):
        """Connect as an empty learner, and read up to the DIFF or the SNAP's end."""
        line = self.register(sid, kind)
        raw.read_packets_until(line, "LEADERINFO")
        send(line, "ACKEPOCH", 0, struct.pack(">i", 0))
        if raw.read_packet(line).name == "SNAP":
            raw.read_snapshot(line)
        return line

    def join(self, sid, kind="FOLLOWERINFO"):
        """Connect as an empty learner, and read up to UPTODATE."""
        line = self.begin_sync(sid, kind)
        send(line, "ACK", raw.read_packets_until(line, "NEWLEADER").zxid)
        raw.read_packets_until(line, "UPTODATE")
        return line

    def lead(self, leader, follower):
        """Lead the server through discovery; return the line and its last zxid."""
        with self.listen(self.servers[leader].ports.quorum) as listener:
            self.announce_leader(leader, follower)
            line = self.accept(listener)
        raw.read_packets_until(line, "FOLLOWERINFO")
        send(line, "LEADERINFO", FIRST_ZXID, struct.pack(">i", 0x10000))
        return line, raw.read_packets_until(line, "ACKEPOCH").zxid
