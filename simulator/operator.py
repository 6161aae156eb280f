"""An operator: a client with full rights that changes the membership.

Servers join, leave, and turn into observers and back, amid crashes and partitions.
Often the leader itself is removed. No change waits for the previous one.
"""

from node.wire.client import Op, ReconfigRequest
from node.wire.jute import pack
from simulator.clients import Client
from simulator.host import member

ASKS_EVERY = 60  # of its turns, on the average
VOTERS_MIN = 2


class Operator(Client):
    """A client that changes the members now and then."""

    is_superuser = True

    def _ask(self) -> None:
        chance = self.chance
        if chance.randrange(ASKS_EVERY):
            return
        sids = sorted(self.world.hosts)
        voters = chance.sample(sids, chance.randint(VOTERS_MIN, len(sids)))
        rest = [sid for sid in sids if sid not in voters]
        observers = chance.sample(rest, chance.randint(0, len(rest)))
        lines = [_line(sid, "participant") for sid in voters]
        lines += [_line(sid, "observer") for sid in observers]
        if chance.random() < 0.4:
            change = ReconfigRequest(None, None, ",".join(lines), -1)
        else:
            joining = ",".join(chance.sample(lines, chance.randint(0, 2)))
            leaving = ",".join(map(str, chance.sample(sids, chance.randint(0, 2))))
            change = ReconfigRequest(joining, leaving, None, -1)
        self.request(Op.RECONFIG, "/zookeeper/config", pack(change))


def _line(sid: int, role: str) -> str:
    return f"server.{sid}={member(sid, role).describe()}"
