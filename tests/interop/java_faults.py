"""Injects one fault into real Java servers, and saves the resulting log.

Each fault runs in a network namespace of its own, so its ports and firewall rules
touch nothing else:

    unshare -rn python -m tests.interop.java_faults FAULT FOLDER

writes FOLDER/FAULT.log.
"""

import socket
import subprocess
import sys
import threading
import time
from contextlib import ExitStack, suppress
from pathlib import Path

from tools.harness.java import java, java_main

CLIENT_PORT, QUORUM_PORT, ELECTION_PORT = 18581, 18588, 18589
DATE_FORMAT_FLAG = "-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd HH:mm:ss,SSS"
DIGEST_LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required"
READER_ENDED = "Interrupting SendWorker"
TIMEOUT_S = 120


class JavaProcesses:
    """Java processes on 127.0.0.N, which are killed when the stack closes."""

    def __init__(self, folder, stack):
        self.folder = folder
        self.stack = stack

    def server(self, sid, *settings, flags=()):
        data = self.folder / f"data{sid}"
        data.mkdir()
        (data / "myid").write_text(f"{sid}\n")
        lines = [
            f"tickTime=500\ninitLimit=10\nsyncLimit=4\ncnxTimeout=1000\ndataDir={data}",
            f"clientPort={CLIENT_PORT}\nclientPortAddress=127.0.0.{sid}",
            "admin.enableServer=false",
            *(f"server.{n}=127.0.0.{n}:{QUORUM_PORT}:{ELECTION_PORT}" for n in (1, 2)),
            *settings,
        ]
        config = self.folder / f"zoo{sid}.cfg"
        config.write_text("\n".join(lines) + "\n")
        return self._start(f"server{sid}", java(config), flags)

    def client(self):
        address = f"127.0.0.1:{CLIENT_PORT}"
        main = "org.apache.zookeeper.ZooKeeperMain"
        return self._start("client", java_main(main, "-server", address), ())

    def _start(self, name, command, flags):
        log = self.folder / f"{name}.out"
        process = subprocess.Popen(
            [command[0], DATE_FORMAT_FLAG, *flags, *command[1:]],
            stdin=subprocess.PIPE,
            stdout=self.stack.enter_context(log.open("w")),
            stderr=subprocess.STDOUT,
        )
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return log

    def listen_and_close(self, host, port):
        """Listen like a proxy that has no backend."""
        listener = self.stack.enter_context(socket.create_server((host, port)))

        def serve():
            with suppress(OSError):
                while True:
                    with listener.accept()[0] as connection:
                        connection.recv(1024)

        threading.Thread(target=serve, daemon=True).start()


def firewall(port, *action):
    rule = ["-A", "INPUT", "-p", "tcp", "--dport", str(port), "-j", *action]
    subprocess.run(["iptables", *rule], check=True)


def wait_for_log(log, expected_text, times=1):
    """Wait until the log contains the text this many times, and return the log."""
    deadline = time.monotonic() + TIMEOUT_S
    while (text := log.read_text()).count(expected_text) < times:
        if time.monotonic() > deadline:
            raise TimeoutError(f"no {expected_text!r} in:\n{text}")
        time.sleep(0.1)
    return text


def peer_stopped(setup):
    return wait_for_log(setup.server(2), "Notification time out", 3)


def election_port_dropped(setup):
    firewall(ELECTION_PORT, "DROP")
    setup.server(1)
    return wait_for_log(setup.server(2), "Notification time out", 4)


def election_port_rejected(setup):
    firewall(ELECTION_PORT, "REJECT", "--reject-with", "icmp-host-prohibited")
    setup.server(1)
    return wait_for_log(setup.server(2), "Notification time out", 4)


def proxy_closes(setup):
    setup.listen_and_close("127.0.0.1", ELECTION_PORT)
    log = setup.server(2)
    # A socket's reader logs no failure if its writer fails before the reader starts.
    text = wait_for_log(log, "Connection broken", 3)
    ended_before = text.rpartition("Connection broken")[0].count(READER_ENDED)
    wait_for_log(log, READER_ENDED, ended_before + 1)
    return wait_for_log(log, "Notification time out", 3)


def peer_name_misspelt(setup):
    log = setup.server(2, f"server.1=zoo1.invalid:{QUORUM_PORT}:{ELECTION_PORT}")
    return wait_for_log(log, "Notification time out", 3)


def quorum_port_dropped(setup):
    firewall(QUORUM_PORT, "DROP")
    setup.server(2)
    return wait_for_log(setup.server(1), "PeerState set to LOOKING")


def tls_on_one_side(setup):
    store = setup.folder / "keys.p12"
    certificate = setup.folder / "zk.crt"
    for action in (
        ["-genkeypair", "-alias", "key", "-keyalg", "EC", "-dname", "CN=zk"],
        ["-exportcert", "-alias", "key", "-file", certificate],
        ["-importcert", "-alias", "trusted", "-file", certificate, "-noprompt"],
    ):
        command = ["keytool", *action, "-storepass", "secret", "-keystore", store]
        subprocess.run(command, check=True, capture_output=True)
    settings = [
        f"ssl.quorum.{kind}Store.{key}={value}"
        for kind in ("key", "trust")
        for key, value in (("location", store), ("password", "secret"))
    ]
    wait_for_log(setup.server(1), "Notification time out")
    log = setup.server(2, "sslQuorum=true", *settings)
    wait_for_log(log, "javax.net.ssl.SSL")
    return wait_for_log(log, "time out", 4)


def quorum_password_differs(setup):
    keys = ("enableSasl", "learnerRequireSasl", "serverRequireSasl")
    settings = [f"quorum.auth.{key}=true" for key in keys]
    jaas = setup.folder / "jaas.conf"
    jaas.write_text(
        f'QuorumServer {{ {DIGEST_LOGIN_MODULE} user_a="right"; }};\n'
        f'QuorumLearner {{ {DIGEST_LOGIN_MODULE} username="a" password="wrong"; }};\n'
    )
    flags = [f"-Djava.security.auth.login.config={jaas}"]
    log = setup.server(1, *settings, flags=flags)
    setup.server(2, *settings, flags=flags)
    return wait_for_log(log, "Mismatched response", 2)


def client_port_taken(setup):
    setup.listen_and_close("127.0.0.1", CLIENT_PORT)
    return wait_for_log(setup.server(1), "Exiting JVM")


def myid_not_listed(setup):
    return wait_for_log(setup.server(3), "Exiting JVM")


def client_without_quorum(setup):
    wait_for_log(setup.server(1), "Notification time out")
    return wait_for_log(setup.client(), "Opening socket connection", 3)


if __name__ == "__main__":
    fault, target = sys.argv[1], Path(sys.argv[2]).resolve()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    (target / fault).mkdir()
    with ExitStack() as running:
        fault_result = globals()[fault](JavaProcesses(target / fault, running))
    (target / f"{fault}.log").write_text(fault_result)
