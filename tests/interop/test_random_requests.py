"""Sends the same random requests to our server and Java's, and compares replies.

A few clients take turns sending batches of requests without waiting for replies.  Many
of the batches stay on two paths, and some end by closing the session.  Java runs
standalone; ours runs alone, in an ensemble, and in ensembles mixed with Java.

For a long run: `RANDOM_SEQUENCES=2000 RANDOM_SEED=1000 pytest
tests/interop/test_random_requests.py`.
"""

import os
import struct
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.interop import random_requests
from tests.interop.normalized_clients import Answer, Client, Server
from tests.interop.random_requests import (
    ANY_VERSION,
    OPEN,
    QUOTA_PATH,
    ROOT_PATH,
    RandomRequest,
    RequestGenerator,
)
from tests.vectors.raw import NULL, buffer
from tools.harness.ensemble import Ensemble, Launcher, free_ports, ours
from tools.harness.java import java

pytestmark = [pytest.mark.e2e, pytest.mark.interop, pytest.mark.slow]

SEQUENCE_COUNT = int(os.environ.get("RANDOM_SEQUENCES", "15"))
SEED = int(os.environ.get("RANDOM_SEED", "1"))
REQUESTS_PER_SEQUENCE = 100  # per sequence
PIPELINE_DEPTH = 12  # requests that a client may send before it reads a reply
SETTINGS = {
    "extendedTypesEnabled": "true",
    "enforceQuota": "true",
    "DigestAuthenticationProvider.superDigest": "super:BDYfsKZtexvW+zRgsJ2N0pMNlLY=",
}
SUPERUSER_AUTH_REQUEST = RandomRequest(
    random_requests.AUTH, struct.pack(">i", 0) + buffer(b"digest") + buffer(b"super:s")
)
NO_AUTH = -102
SYSTEM_PATHS = (b"/zookeeper", QUOTA_PATH, b"/zookeeper/config")
CLOSE_REQUEST = RandomRequest(random_requests.CLOSE_SESSION, b"")


class Difference(NamedTuple):
    """The first request to which the two servers replied differently."""

    seed: int
    request: RandomRequest
    ours: Answer
    java: Answer


def send_request(client: Client, request: RandomRequest) -> Answer:
    """Send one request and return its reply."""
    client.send(request)
    return client.receive()


def delete_subtree(client: Client, path: bytes) -> None:
    """Delete everything below a znode except the system znodes; the root is b""."""
    answer = send_request(
        client,
        RandomRequest(random_requests.GET_CHILDREN, buffer(path or b"/") + b"\0"),
    )
    for name in answer.body[0]:
        child_path = path + b"/" + name
        delete_subtree(client, child_path)
        if child_path not in SYSTEM_PATHS:
            deleted = send_request(
                client,
                RandomRequest(random_requests.DELETE, buffer(child_path) + ANY_VERSION),
            )
            assert deleted.err == 0, child_path


def reset_server(server: Server, *, quota: bool) -> None:
    """Reset a server to an empty home znode, optionally with a quota."""
    admin_client = Client(server)
    assert send_request(admin_client, SUPERUSER_AUTH_REQUEST).err == 0
    delete_subtree(admin_client, b"")
    for permanent_path in (b"/", *SYSTEM_PATHS):
        send_request(
            admin_client,
            RandomRequest(
                random_requests.SET_ACL, buffer(permanent_path) + OPEN + ANY_VERSION
            ),
        )
        send_request(
            admin_client,
            RandomRequest(
                random_requests.SET_DATA, buffer(permanent_path) + NULL + ANY_VERSION
            ),
        )
    server.first_zxid = send_request(
        admin_client, random_requests.create_request(ROOT_PATH)
    ).zxid
    if quota:
        for path, data in random_requests.QUOTA_NODES:
            assert (
                send_request(
                    admin_client, random_requests.create_request(path, data)
                ).err
                == 0
            )
    admin_client.close_session()


class ClientPair:
    """Sends the same requests to our server and to Java's."""

    def __init__(self, servers: list[Server]) -> None:
        """Open a session on each server."""
        self.servers = servers
        self.clients = [Client(server) for server in servers]
        self.any_event_order = False  # the next events may come in any order

    def reconnect(self) -> None:
        """Close both connections and reconnect."""
        for client in self.clients:
            client.close()
            client.connect()

    def close_session(self) -> None:
        """Close the sessions on both servers."""
        for client in self.clients:
            client.close_session()

    def open_new_session(self) -> None:
        """Replace the sessions, closing them first if they are still open."""
        for client in self.clients:
            if not client.session_closed:
                client.close_session()
            client.close()
        self.clients = [Client(server) for server in self.servers]

    def ask(
        self, requests: list[RandomRequest]
    ) -> Iterator[tuple[RandomRequest, Answer, Answer]]:
        """Send the requests, and yield each pair of replies."""
        for request in requests:
            for client in self.clients:
                client.send(request)
        for request in requests:
            our_result, java_result = (client.receive() for client in self.clients)
            if self.any_event_order or request == CLOSE_REQUEST:
                our_result = our_result._replace(events=sorted(our_result.events))
                java_result = java_result._replace(events=sorted(java_result.events))
                self.any_event_order = False
            yield request, our_result, java_result
            if not self.clients[0].pending_requests:
                return  # it was closed on the way


def difference(ports: list[int], seed: int) -> Difference | None:
    """Send one sequence to both servers; return the first answers that differ."""
    generator = RequestGenerator(seed)
    servers = [Server(port) for port in ports]
    for server in servers:
        reset_server(server, quota=generator.quota)
    pairs = [ClientPair(servers) for _ in range(generator.clients)]
    found = first_difference(generator, pairs)
    if found is None:
        for client_pair in pairs:
            client_pair.close_session()
    return found and Difference(seed, *found)


def draw_turn(generator: RequestGenerator) -> list[list[RandomRequest]]:
    """Return the batches that one client sends, each after the last is answered."""
    roll = generator.rng.random()
    if roll < 0.6:
        return [generator.draw_batch(PIPELINE_DEPTH)]
    if roll < 0.8:
        return [generator.draw_dependent_batch(PIPELINE_DEPTH)]
    last_batch = [*generator.draw_dependent_batch(PIPELINE_DEPTH // 2), CLOSE_REQUEST]
    return [[request] for request in random_requests.TAKE_OVER] + [last_batch]


def first_difference(
    generator: RequestGenerator, all_pairs: list[ClientPair]
) -> tuple[RandomRequest, Answer, Answer] | None:
    """Let the clients send requests in turn; return the first difference, if any."""
    sent_count = 0
    while sent_count < REQUESTS_PER_SEQUENCE:
        client_pair = generator.rng.choice(all_pairs)
        if generator.rng.random() < 0.03:
            client_pair.reconnect()
        for requests in draw_turn(generator):
            sent_count += len(requests)
            for request, our_result, java_result in client_pair.ask(requests):
                if request.op == random_requests.EXISTS and our_result.err == NO_AUTH:
                    return None  # 3.8.0 asks for no permission here, 3.9 and ours do
                if our_result != java_result:
                    return request, our_result, java_result
                generator.remember_sequential_path(request, our_result.body)
        if requests[-1] == CLOSE_REQUEST:
            client_pair.open_new_session()
            for other in all_pairs:
                other.any_event_order = True  # a session's znodes go in any order
    return None


# The servers of each layout, and the one that the clients use.  Server 2 leads.  A
# third server observes, through server 1.
LAYOUTS: dict[str, tuple[list[Launcher], int]] = {
    "alone": ([ours], 1),
    "leader": ([ours, ours], 2),
    "follower": ([ours, ours], 1),
    "Java follower under our leader": ([java, ours], 1),
    "our follower under a Java leader": ([ours, java], 1),
    "Java observer behind our follower": ([ours, ours, java], 3),
}


@pytest.fixture(params=LAYOUTS)
def ports(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[list[int]]:
    """The client ports of the tested server, and of a standalone Java server.

    Java runs standalone because its leader's CommitProcessor (3.8.0) sometimes stops
    answering its own clients: this happened in two of ten runs of 20,000 requests.
    """
    launchers, sid = LAYOUTS[request.param]
    settings = {**SETTINGS, "observerMasterPort": free_ports().quorum}
    with (
        Ensemble(tmp_path / "tested", launchers, [3], settings) as tested,
        Ensemble(tmp_path / "java", [java], settings=SETTINGS) as reference,
    ):
        servers = [*tested.servers, *reference.servers]
        for server in servers:
            server.start()
        tested.wait_for(lambda: all(server.mode() for server in servers), "all serve")
        assert len(launchers) == 1 or tested.leader().sid == 2
        yield [tested[sid].ports.client, reference[1].ports.client]


@pytest.mark.full(in_system=["leader"])
@pytest.mark.long(in_full=["Java follower*", "our follower*", "Java observer*"])
def test_random_requests_are_answered_as_java_answers_them(ports: list[int]) -> None:
    for seed in range(SEED, SEED + SEQUENCE_COUNT):
        assert difference(ports, seed) is None
