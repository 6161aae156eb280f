"""Judges a primary-backup store through its socket; README.md has the rules.

pytest test_store.py --zk-program "python3 store.py {connect}"
"""

import socket

import pytest

ANSWER_LIMIT_S = 20


class Replica:
    """One running copy of the student's program."""

    def __init__(self, lab, name, command):
        self.name = name
        self.program = lab.start_program(name, command)
        self.port = int(self.program.wait_for(r"^PORT (\d+)$")[1])

    def expect_role(self, role, because):
        """Wait for the next announcement, which must be this one."""
        __tracebackhide__ = True
        rule = f"{self.name} must print {role}, because {because}."
        printed = self.program.wait_for(r"^(PRIMARY|BACKUP)$", rule=rule)[0]
        if printed != role:
            pytest.fail(f"{rule}\nIt printed {printed} instead.")

    def expect(self, request, answer, because):
        """Send a request, which must get this answer."""
        __tracebackhide__ = True
        address = ("127.0.0.1", self.port)
        try:
            with socket.create_connection(address, ANSWER_LIMIT_S) as connection:
                connection.sendall(f"{request}\n".encode())
                got = connection.makefile().readline().strip() or "an empty answer"
        except OSError as error:
            got = f"no answer ({error})"
        if got != answer:
            rule = f"{self.name} must answer '{request}' with '{answer}'"
            pytest.fail(f"{rule}, because {because}.\nIt gave {got}.")


@pytest.fixture
def start(zookeeper_lab, zookeeper_program):
    """A function that starts a replica, and waits until it has its role."""

    def start(name, role):
        __tracebackhide__ = True
        replica = Replica(zookeeper_lab, name, zookeeper_program)
        others = "no other" if role == "PRIMARY" else "another"
        replica.expect_role(role, f"{others} replica is running")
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
    a.program.kill()
    b.expect_role("PRIMARY", "A has crashed, and its session has expired")
    b.expect("GET x", "VALUE 1", "A acknowledged that write before it crashed")
    b.expect("PUT y 2", "OK", "a primary goes on without a backup")

    c = start("C", "BACKUP")
    b.program.kill()
    c.expect_role("PRIMARY", "B has crashed, and its session has expired")
    c.expect(
        "GET x", "VALUE 1", "a new backup must copy what was stored before it came"
    )
    c.expect(
        "GET y", "VALUE 2", "a new backup must copy what was stored before it came"
    )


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
