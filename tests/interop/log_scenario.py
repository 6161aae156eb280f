"""Drives a Java ensemble through every state transition, to collect its logs.

The scenario covers a first start, kill -9 of the leader, a paused leader, a write that
only the old leader logged (TRUNC), a follower far behind (SNAP), an observer and quorum
loss.  The logs use Apache's default layout: log4j's up to 3.7, and logback's (with
abbreviated class names) since then.
"""

from pathlib import Path

from tests.interop.silent_session import silent_session
from tests.vectors.client import CREATE, create
from tools.harness.ensemble import FAST_SETTINGS, Ensemble, Launcher
from tools.harness.java import classpath, java
from tools.harness.kazoos import connected

TXNS_BEYOND_COMMIT_LOG = 600  # commitLogCount is 500
OBSERVER_SID = 4
_LOG4J_LAYOUT = "%d{ISO8601} [myid:%X{myid}] - %-5p [%t:%C{1}@%L] - %m%n"
_SETTINGS = {**FAST_SETTINGS, "syncLimit": 6, "preAllocSize": 64}


def run_all_transitions(folder: Path) -> dict[int, str]:
    """Run the whole scenario; return each server's log by its id."""
    folder.mkdir(exist_ok=True)
    launch = _launcher(folder)
    with Ensemble(folder, [launch] * 4, [OBSERVER_SID], _SETTINGS) as servers:
        servers[1].start()
        servers.wait_for(lambda: "Cannot open channel" in servers[1].log(), "1 calls")
        servers.start(2)
        servers.start(3, OBSERVER_SID)
        _kill_the_leader(servers)
        _pause_the_leader(servers)
        _make_follower_lag(servers)
        _write_on_isolated_leader(servers)
        _lose_the_quorum(servers)
        return {server.sid: server.log() for server in servers.servers}


def _kill_the_leader(servers: Ensemble) -> None:
    leader = servers.leader()
    leader.kill()
    servers.leader()
    servers.start(leader.sid)


def _pause_the_leader(servers: Ensemble) -> None:
    leader = servers.leader()
    voters = [s for s in servers.servers if not s.observer and s is not leader]
    leader.pause()
    servers.wait_for(lambda: any(s.mode() == "leader" for s in voters), "a new leader")
    leader.resume()
    servers.wait_for(lambda: leader.mode() == "follower", "the old leader follows")
    servers.wait_serving()


def _make_follower_lag(servers: Ensemble) -> None:
    follower = servers.followers()[0]
    follower.kill()
    with connected(servers.leader().address) as client:
        pending = [
            client.create_async(f"/n{number}")
            for number in range(TXNS_BEYOND_COMMIT_LOG)
        ]
        for answer in pending:
            answer.get(timeout=60)
    servers.start(follower.sid)


def _write_on_isolated_leader(servers: Ensemble) -> None:
    leader = servers.leader()
    session = silent_session(leader)
    servers.wait_in_sync()
    others = [server for server in servers.servers if server is not leader]
    for server in others:
        server.pause()
    session.ask("create", CREATE, create("/never-agreed-on", b""), wait=False)
    servers.wait_for(lambda: leader.logged(b"/never-agreed-on"), "it is logged")
    for server in servers.servers:
        server.kill()
    session.link.close()
    servers.start(*(server.sid for server in others))
    servers.start(leader.sid)


def _lose_the_quorum(servers: Ensemble) -> None:
    leader = servers.leader()
    for follower in servers.followers():
        follower.kill()
    servers.wait_for(lambda: "Shutdown called" in leader.log(), "the leader gives up")


def _launcher(folder: Path) -> Launcher:
    """Return a launcher for Java that uses log4j instead of slf4j-simple."""
    settings = folder / "log4j.properties"
    settings.write_text(
        "log4j.rootLogger=INFO, out\n"
        "log4j.appender.out=org.apache.log4j.ConsoleAppender\n"
        "log4j.appender.out.layout=org.apache.log4j.PatternLayout\n"
        f"log4j.appender.out.layout.ConversionPattern={_LOG4J_LAYOUT}\n"
    )
    jars = classpath().replace("slf4j-simple.jar", "slf4j-log4j12.jar")
    jars += ":/usr/share/java/log4j-1.2.jar"

    def launch(config: Path) -> list[str]:
        command = java(config)
        command[command.index("-cp") + 1] = jars
        return [command[0], f"-Dlog4j.configuration=file:{settings}", *command[1:]]

    return launch
