"""A solution of the assignment leader-election."""

import queue
import secrets
import sys
from contextlib import suppress

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import ConnectionLoss, NoNodeError, SessionExpiredError

connect, name = sys.argv[1:]
news = queue.SimpleQueue()


def join(zk):
    """Return a new znode of its own. A create whose reply is lost may have worked."""
    prefix = f"{secrets.token_hex(4)}-"
    zk.retry(zk.ensure_path, "/election")
    while True:
        with suppress(ConnectionLoss):
            path = f"/election/{prefix}"
            path = zk.create(path, name.encode(), ephemeral=True, sequence=True)
            return path.rpartition("/")[2]
        zk.retry(zk.sync, "/election")  # its new server may not have the create yet
        for child in zk.retry(zk.get_children, "/election"):
            if child.startswith(prefix):
                return child


def look(zk, own):
    """Return this candidate's role, and watch the candidate just ahead of it."""
    while True:
        candidates = sorted(zk.get_children("/election"), key=lambda it: it[-10:])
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
    own, role = join(zk), ""
    while True:
        try:
            new_role = look(zk, own)
        except ConnectionLoss:
            new_role = role  # it looks again when it is connected
        except ValueError:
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
    with suppress(SessionExpiredError):
        take_part(client)
    print("EXPIRED")
    client.remove_listener(news.put)
    client.stop()
    client.close()
