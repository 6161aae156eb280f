"""Operator actions on a running ensemble, while a client keeps writing."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from tools.harness.ensemble import Ensemble, Server
from tools.harness.kazoos import BackgroundWriter, connected, written_numbers


class Operator:
    """Changes an ensemble, and checks after each step that writes continue."""

    def __init__(self, servers: Ensemble, writer: BackgroundWriter) -> None:
        self.servers = servers
        self.writer = writer

    @property
    def running(self) -> list[Server]:
        """The servers that are running."""
        return [server for server in self.servers.servers if server.running]

    def check_health(self) -> None:
        """Wait until every running server serves and more writes are acknowledged."""
        self.servers.wait_serving(*(server.sid for server in self.running))
        self.writer.wait_for_more(self.servers, 5)

    def start(self, server: Server) -> None:
        """Start one more server."""
        server.start()
        self.check_health()

    def restart(self, server: Server) -> None:
        """Stop a server and start it again."""
        assert server.stop() == 0
        self.start(server)

    def rolling_restart(self, settings: Mapping[str, object]) -> None:
        """Restart each server in turn with these settings, the lowest id first."""
        for server in self.running:
            configure(server, settings)
            self.restart(server)

    def leader_last(self, servers: list[Server]) -> list[Server]:
        """Order these servers so that only the last restart causes an election."""
        leader = self.servers.leader()
        return sorted(servers, key=lambda server: server is leader)

    def kill_leader(self) -> None:
        """Force an election, then bring the old leader back."""
        leader = self.servers.leader()
        leader.kill()
        self.check_health()
        self.start(leader)

    def wait_for_mode(self, server: Server, mode: str) -> None:
        """Wait until a server has this role."""
        description = f"server {server.sid} is {mode}"
        self.servers.wait_for(lambda: server.mode() == mode, description)
        self.check_health()


@contextmanager
def under_load(servers: Ensemble, *sids: int) -> Iterator[Operator]:
    """Start servers and a writer; on exit, assert that no server lacks a write."""
    servers.start(*sids)
    with BackgroundWriter(servers.hosts) as writer:
        operator = Operator(servers, writer)
        operator.check_health()
        yield operator
        operator.check_health()
    for server in operator.running:
        with connected(server.address) as client:
            assert set(writer.acknowledged) <= written_numbers(client), server.sid


def configure(server: Server, settings: Mapping[str, object]) -> None:
    """Set keys in a server's zoo.cfg; None removes a key."""
    lines = server.config.read_text().splitlines()
    lines = [line for line in lines if line.partition("=")[0] not in settings]
    lines += [f"{key}={value}" for key, value in settings.items() if value is not None]
    server.config.write_text("\n".join(lines) + "\n")


def write_member_lines(server: Server, *lines: str) -> None:
    """Replace the `server.N` lines of a server's zoo.cfg."""
    old = server.config.read_text().splitlines()
    kept_lines = [line for line in old if not line.startswith("server.")]
    server.config.write_text("\n".join([*kept_lines, *lines]) + "\n")
