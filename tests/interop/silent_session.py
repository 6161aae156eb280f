"""A raw session on a leader, which sends nothing of its own accord."""

from tests.vectors.client import CREATE, Client, create
from tools.harness.ensemble import LONG_TIMEOUT_MS
from tools.harness.kazoos import connected


def silent_session(leader, *paths):
    """Open the session, and create these znodes in it.

    Java 3.8.0 may hold back its only client's commit until another request arrives
    (ZOOKEEPER-4537). A bystander's pings are such requests.
    """
    with connected(leader.address):
        session = Client(leader, LONG_TIMEOUT_MS)
        for path in paths:
            session.ask("create", CREATE, create(path, b""))
    return session
