"""Judges a primary-backup store through its socket; README.md has the rules.

pytest test_store.py --zk-program "python3 store.py {connect}"
"""

import re
import socket
from contextlib import suppress

import pytest

from labctl import LabError

ANSWER_LIMIT_S = 20


class Replica:
    """One running copy of the student's program."""

    def __init__(self, lab, name, command):
        self.lab = lab
        self.name = name
        self.program = lab.start_program(name, command)

    def has_printed(self, *lines):
        """Return whether it has printed any of these lines."""
        return any(line in lines for line in self.program.lines)

    def is_gone(self):
        """Return whether it has crashed, or has said that its session has expired."""
        return self.program.was_killed or self.has_printed("EXPIRED")

    def ask(self, request):
        """Send a request, and return the answer."""
        __tracebackhide__ = True
        port = re.search(r"^PORT (\d+)$", "\n".join(self.program.lines), re.MULTILINE)
        if not port:
            pytest.fail(f"{self.name} must print its PORT before its role.")
        address = ("127.0.0.1", int(port[1]))
        try:
            with socket.create_connection(address, ANSWER_LIMIT_S) as connection:
                connection.sendall(f"{request}\n".encode())
                return connection.makefile().readline().strip() or "an empty answer"
        except OSError as error:
            return f"no answer ({error})"

    def expect_role(self, role, because):
        """Wait for the next announcement, which must be this one."""
        __tracebackhide__ = True
        rule = f"{self.name} must print {role}, because {because}."
        printed = self.program.wait_for(r"^(PRIMARY|BACKUP|EXPIRED)$", rule=rule)[0]
        if printed != role:
            pytest.fail(f"{rule}\nIt printed {printed} instead.")

    def expect(self, request, answer, because, *, unless_gone=False):
        """Send a request, which must get this answer; return whether it has."""
        __tracebackhide__ = True
        if (got := self.ask(request)) == answer:
            return True
        rule = f"{self.name} must answer '{request}' with '{answer}'"
        failure = f"{rule}, because {because}.\nIt gave {got}."
        if not unless_gone:
            pytest.fail(failure)
        excuse = "Only a replica that then prints EXPIRED may do so."
        self.lab.eventually(self.is_gone, f"{failure} {excuse}")
        return False


@pytest.fixture
def start(zookeeper_lab, zookeeper_program):
    """A function that starts a replica, and waits until it has its role."""

    def start(name, role):
        __tracebackhide__ = True
        replica = Replica(zookeeper_lab, name, zookeeper_program)
        because = "it is the only replica" if role == "PRIMARY" else "a primary runs"
        replica.expect_role(role, because)
        return replica

    return start


def test_only_the_primary_serves(start):
    a, b = start("A", "PRIMARY"), start("B", "BACKUP")
    a.expect("GET x", "NONE", "nothing is stored yet")
    b.expect("PUT x 1", "NOT_PRIMARY", "a backup takes no requests from clients")
    b.expect("GET x", "NOT_PRIMARY", "a backup takes no requests from clients")


def test_writes_survive_two_failovers(start):
    a, b = start("A", "PRIMARY"), start("B", "BACKUP")
    a.expect("PUT x 1", "OK", "it is the primary")
    a.program.kill(wait=False)
    with suppress(LabError):  # on a slow machine, the session has timed out by now
        a.program.expire()  # saves waiting for that
    b.expect_role("PRIMARY", "A has crashed, and its session has expired")
    b.expect("GET x", "VALUE 1", "A acknowledged that write before it crashed")
    b.expect("PUT y 2", "OK", "a primary goes on without a backup")

    c = start("C", "BACKUP")
    b.program.expire()
    b.expect_role("EXPIRED", "ZooKeeper has told it so")
    c.expect_role("PRIMARY", "the session of B has expired")
    because = "a new backup must copy what was stored before it came"
    c.expect("GET x", "VALUE 1", because)
    c.expect("GET y", "VALUE 2", because)


def test_a_write_waits_for_the_backup(start, zookeeper_lab):
    a, b = start("A", "PRIMARY"), start("B", "BACKUP")
    b.program.pause(wait=False)
    a.expect("PUT x 1", "OK", "it goes on alone once the session of B has expired")
    members = zookeeper_lab.do("sync /store", "ls /store")[1].children
    if len(members) > 1:
        pytest.fail(
            "A acknowledged 'PUT x 1' while B was paused, and still listed in /store.\n"
            "If A crashed now, B could become the primary without that write."
        )


# The lab runs this test again with each fault at each request, and then with pairs.
@pytest.mark.zk_search(pairs=10)
def test_search_a_write_survives_a_failover(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.do("create /store")
    lab.never_two(since="^PRIMARY$", until="^(BACKUP|EXPIRED)$")
    replicas = [Replica(lab, name, zookeeper_program) for name in "AB"]

    def wait_for_primary(rule):
        """Return the primary, or None if the faults have left no replica."""
        __tracebackhide__ = True

        def outcome():
            left = [it for it in replicas if not it.is_gone()]
            return [it for it in left if it.has_printed("PRIMARY")] if left else [None]

        return lab.eventually(outcome, rule)[0]

    def all_have_roles():
        return all(
            it.has_printed("PRIMARY", "BACKUP") or it.is_gone() for it in replicas
        )

    # The other replica may still be joining during the write.
    if not (first := wait_for_primary("One replica must become the primary.")):
        return
    is_stored = first.expect("PUT x 1", "OK", "it is the primary", unless_gone=True)
    lab.eventually(all_have_roles, "Each replica must print its role.")
    with suppress(LabError):  # it exits by itself if its session has expired
        first.program.kill()
    second = wait_for_primary("The backup must replace a crashed primary.")
    if is_stored and second and second.has_printed("BACKUP"):
        because = "that write was acknowledged"
        second.expect("GET x", "VALUE 1", because, unless_gone=True)
