"""Query a node's state, verifying that the responder belongs to this lab.

The AdminServer's answer names the lab, the node and the boot nonce.  So a
process of an earlier run, or of another program, on our port is not mistaken for
a node of this lab.
"""

import re
import socket
from typing import Any, NamedTuple

from labctl.core.config.topology import Node
from labctl.core.events.quorum import Proposal
from labctl.core.events.verdict.beliefs import Loss, count_uncommitted
from labctl.core.lab.admin import LAB, QUERY_TIMEOUT_S, fetch_json
from labctl.core.runtimes.admin_http import Exchange, over_tcp
from node.members.members import JoinProgress
from node.zxid import counter_of, epoch_of

_BODY_BYTES_MAX = 1 << 20
_STATE_BY_MODE = {
    "leader": "LEADING",
    "follower": "FOLLOWING",
    "observer": "OBSERVING",
    "standalone": "STANDALONE",
}


class NodeAnswer(NamedTuple):
    """The status that a node reports at /commands/quorumlab."""

    lab: str = ""  # `srvr` reveals neither this nor the next three
    node: int | None = None
    boot: str = ""
    pid: int = 0
    state: str = "LOOKING"
    phase: str = "election"
    leader: int | None = None
    epoch: int = 0
    zxid: int = 0  # of the last transaction that it applied
    serving: bool = False
    sessions: int = 0
    connections: int = 0  # of clients
    seq: int = 0  # of the last event it published before it answered
    stepping: bool = False  # its messages wait for somebody to deliver them
    groups: str = ""  # the lines group.N and weight.N, if votes count by groups
    vote: int | None = None
    syncs_left: int | None = None  # until a fault fills its disk; None: it does not say
    lost: tuple[Loss, ...] = ()
    uncommitted: int = 0
    diverged_at: int | None = None  # since this zxid, its digest is not the leader's
    config_version: int = 0  # of its members; 0: those of its file, or it does not say
    voters: tuple[int, ...] = ()
    progress: JoinProgress = JoinProgress()
    proposal: Proposal = Proposal()

    @property
    def is_from_admin_server(self) -> bool:
        """Whether this is the full status, and not the little that `srvr` tells."""
        return bool(self.lab)


def query_admin(node: Node, exchange: Exchange = over_tcp) -> NodeAnswer | None:
    """Query a node's status; None if no lab node responds at its address."""
    document = fetch_json(node, LAB, exchange)
    try:
        return None if document is None else _parse(document)
    except (ValueError, KeyError, TypeError):
        return None


def query_srvr(node: Node, limit_s: float = QUERY_TIMEOUT_S) -> NodeAnswer | None:
    """Ask a node that has no AdminServer, using the four-letter word `srvr`.

    The answer has no lab name or boot id, so query only a process known to be ours.  A
    follower does not say whom it follows.
    """
    try:
        with socket.create_connection((node.host, node.client), limit_s) as connection:
            connection.sendall(b"srvr")
            with connection.makefile("rb") as answer:
                text = answer.read(_BODY_BYTES_MAX).decode("utf-8", "replace")
    except OSError:
        return None
    mode = re.search(r"^Mode: (\w+)", text, re.MULTILINE)
    zxid = re.search(r"^Zxid: 0x([0-9a-f]+)", text, re.MULTILINE)
    if "Mode: read-only" in text:
        return NodeAnswer(phase="read-only")
    if mode is not None and zxid is not None:
        last = int(zxid[1], 16)
        return NodeAnswer(
            state=_STATE_BY_MODE.get(mode[1], "LOOKING"),
            phase="broadcast",
            epoch=epoch_of(last),
            zxid=last,
            serving=True,
        )
    return NodeAnswer() if "not currently serving" in text else None


def _parse(document: dict[str, Any]) -> NodeAnswer:
    last = int(document["processed_zxid"])
    uncommitted = count_uncommitted(int(document.get("logged_zxid", last)), last)
    if not counter_of(last):  # a leader's mark for its new epoch: no transaction yet
        last = int(document["logged_zxid"])
    syncs_left = document.get("syncs_until_full")
    progress = document.get("progress", {})
    known_fields = [name for name in JoinProgress._fields if name in progress]
    return NodeAnswer(
        lab=str(document["lab"]),
        node=int(document["node"]),
        boot=str(document["boot"]),
        pid=int(document["pid"]),
        state=str(document["state"]),
        phase=str(document["phase"]),
        leader=None if document["leader"] is None else int(document["leader"]),
        epoch=int(document["epoch"]),
        zxid=last,
        serving=bool(document["serving"]),
        sessions=int(document.get("sessions") or 0),
        connections=int(document.get("connections") or 0),
        seq=int(document.get("seq") or 0),
        stepping=bool(document.get("stepping")),
        groups=str(document.get("groups") or ""),
        vote=int(document["vote"]["leader"]) if document.get("vote") else None,
        syncs_left=None if syncs_left is None else int(syncs_left),
        lost=tuple(Loss(*fields) for fields in document.get("lost", ())),
        uncommitted=uncommitted,
        diverged_at=document.get("diverged_at"),
        config_version=int(document.get("config_version") or 0),
        voters=tuple(document.get("voters", ())),
        progress=JoinProgress(**{name: progress[name] for name in known_fields}),
        proposal=Proposal(
            int(document.get("proposed_version") or 0),
            tuple(document.get("proposed_voters", ())),
        ),
    )
