"""A solution of the assignment leader-election."""

import queue
import sys

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NoNodeError, SessionExpiredError

connect, name = sys.argv[1:]
news = queue.SimpleQueue()


def look(zk, own):
    """Return this candidate's role, and watch the candidate just ahead of it."""
    while True:
        candidates = sorted(zk.get_children("/election"))
        place = candidates.index(own)
        if place == 0:
            return "LEADER"
        try:
            ahead, _ = zk.get(f"/election/{candidates[place - 1]}", watch=news.put)
        except NoNodeError:
            continue
        return f"WAITING FOR {ahead.decode()}"


def take_part(zk):
    """Be a candidate until the session expires."""
    zk.ensure_path("/election")
    path = zk.create("/election/n-", name.encode(), ephemeral=True, sequence=True)
    own = path.rpartition("/")[2]
    role = ""
    while True:
        try:
            new_role = look(zk, own)
        except ConnectionLoss:
            new_role = role  # it looks again when it is connected
        except (SessionExpiredError, ValueError):
            return
        if new_role != role:
            role = new_role
            print(role)
        if news.get() == KazooState.LOST:
            return


while True:
    client = KazooClient(hosts=connect, timeout=4)
    client.start(timeout=None)
    news = queue.SimpleQueue()
    client.add_listener(news.put)
    take_part(client)
    print("EXPIRED")
    client.remove_listener(news.put)
    client.stop()
    client.close()
