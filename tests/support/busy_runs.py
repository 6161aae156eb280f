"""A recording in which outside clients take locks and set watches for a long time."""

from itertools import count
from random import Random

from labctl.core.events.lab_events import NodeEnded
from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from node.events.client_events import BY_SERVER, ClientDid, WatchFired, WatchRequested
from node.events.events import (
    Record,
    SessionOpened,
    TxnsCommitted,
    TxnsLogged,
    TxnsProposed,
)
from node.wire.txn_changes import Change
from node.zxid import make_zxid

LEADER = 2
SERVERS = {101: 1, 102: 2, 103: 3}  # by session


class _Script:
    def __init__(self, records):
        self.records = list(records)
        self.zxids = count(make_zxid(1, 1))
        self.sids = [LEADER, 1, 3]

    def add(self, sid, event):
        seq, at_ms = len(self.records), self.records[-1].at_ms + 1
        record = Record(
            f"{sid}.b.{seq}", "default", sid, "b", seq, at_ms, (), "", event
        )
        self.records.append(record)

    def commit(self, session, change, request=""):
        zxid = next(self.zxids)
        details = (request,), (session,), (change.encode(),)
        self.add(LEADER, TxnsProposed(zxid, zxid, 1, *details))
        for kind in (TxnsLogged, TxnsCommitted):
            for sid in self.sids:
                self.add(sid, kind(zxid, zxid, 1))
        return zxid

    def write(self, session, op, path, *, ephemeral=False):
        change = Change(op, path, session if ephemeral else 0)
        zxid = self.commit(session, change, f"{op} {path}")
        sid, began_ms = SERVERS[session], self.records[-1].at_ms
        reply = ClientDid("", sid, op, path, "", f"ok {zxid:#x}", began_ms, 1, session)
        created = path if op == "create" else ""
        details = {"ephemeral": ephemeral, "created": created, "zxid": zxid}
        self.add(sid, reply._replace(by_server=True, **details))


def busy_run(seed: int, writes: int) -> Recording:
    """Return such a run; a follower is killed halfway, and its client with it."""
    with Sandbox() as box:
        box.run("up", mute=True)
        script = _Script(box.records())
    for session, sid in SERVERS.items():
        script.commit(session, Change("open", session=session))
        opened = SessionOpened(session, client="", timeout_ms=30_000, reattached=False)
        script.add(sid, opened._replace(recorded_by=BY_SERVER))
    rng = Random(seed)
    owners, watchers = {}, {}
    sessions = list(SERVERS)
    for number in range(writes):
        if number == writes // 2:
            script.add(0, NodeEnded(3, "killed"))
            script.sids.remove(3)
            sessions.remove(103)
        session = rng.choice(sessions)
        # Some znodes and watches last through a whole stretch, and most do not.
        path = f"/lock{rng.choice([0, 1, 1, 2, 2, 2, rng.randrange(3, 12)])}"
        if path not in owners:
            script.write(session, "create", path, ephemeral=True)
            owners[path], watchers[path] = session, rng.choice(sessions)
            watcher = watchers[path]
            script.add(SERVERS[watcher], WatchRequested(watcher, "exists", path))
        elif owners[path] in sessions:
            script.write(owners.pop(path), "delete", path)
            if (watcher := watchers[path]) in sessions:
                script.add(SERVERS[watcher], WatchFired(watcher, "NODE_DELETED", path))
    return Recording("busy", tuple(script.records), (1, 2, 3), ())
