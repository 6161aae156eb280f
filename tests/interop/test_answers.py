"""Our server gives clients and monitoring tools the same responses as Java's.

Both are queried while standalone, looking and read-only.
"""

import json
import re
import struct
import urllib.error
import urllib.request
from pathlib import Path
from typing import NamedTuple
from zipfile import ZipFile

import pytest
from kazoo.exceptions import KazooException
from kazoo.security import ACL, Id

from node.config.config_keys import find_key
from tests.interop.normalized_clients import Client
from tests.interop.normalized_clients import Server as Asked
from tests.interop.test_admin_formats import text_shape
from tests.interop.test_read_only import read_only_java_command
from tools.harness.ensemble import LOOPBACK, Ensemble, Launcher, Server, ours
from tools.harness.java import JAR_DIR, java
from tools.harness.kazoos import connected

pytestmark = pytest.mark.interop

SETTINGS = {
    "admin.enableServer": "true",
    "4lw.commands.whitelist": "ruok",
    "localSessionsEnabled": "true",
    "zookeeper.skipACL": "yes",
}
COMMANDS = """
configuration conf config connection_stat_reset crst connections cons dirs dump
environment env envi get_trace_mask gtmk hash initial_configuration icfg is_read_only
isro last_snapshot lsnp leader lead monitor mntr observer_connection_stat_reset orst
observers obsr ruok server_stats srvr set_trace_mask stmk stat_reset srst stats stat
system_properties sysp voting_view watch_summary wchs watches wchc watches_by_path wchp
zabstate nosuch
""".split()
FOUR_LETTER_WORDS = ("isro", "mntr", "ruok", "srvr", "stat")
# We tell how a server is set up, and what is on its disk, while it serves nobody, too;
# Java's `monitor` breaks then.
EXTRA_COMMANDS_WHILE_LOOKING = {
    *("configuration", "conf", "config", "initial_configuration", "icfg"),
    *("last_snapshot", "lsnp", "monitor", "mntr", "voting_view"),
}
ACL_IDS = [
    *(("digest", name) for name in ("bob:", "a:b:", "a:b", ":x", "a::b", ":", "a:b:c")),
    *(("ip", name) for name in ("1.2.3.4/8", "01.2.3.4", "1.2.3.4/33", "1.2.3", "/8")),
    *(("ip", name) for name in ("fe80::1%eth0", "::ffff:1.2.3.4")),
    *(("world", "anyone"), ("world", "else"), ("nobody", "x")),
]
PING = 11
# Keys for clients, the start script or tests; servers do not read them from zoo.cfg.
NON_SERVER_KEY_PATTERN = re.compile(
    r"client\.secure|clientCnxnSocket|configuration|controllerPort|jmx\..*|kinit"
    r"|disableAutoWatchReset|request\.timeout|requireKerberosConfig|version"
    r"|sasl\.client.*|server\.(principal|realm)"
)


class Responses(NamedTuple):
    """One server's responses to the queries."""

    words: dict[str, str]
    commands: dict[str, tuple[str, str | None]]  # what it calls them, and the error
    acls: dict[tuple[str, str], str] = {}  # noqa: RUF012 (never written to)
    ping: int = 0


class ResponsePair(NamedTuple):
    """The responses of our server and of Java's in the same state."""

    ours: Responses
    java: Responses


@pytest.fixture(scope="module")
def states(tmp_path_factory: pytest.TempPathFactory) -> dict[str, ResponsePair]:
    folder = tmp_path_factory.mktemp("answers")
    reads = {"readonlymode.enabled": "true"}
    return {
        "alone": ResponsePair(
            *(query_standalone(folder / n, kind) for n, kind in KINDS)
        ),
        "looking": ResponsePair(
            *(query_lone_member(folder / n, kind, {}) for n, kind in KINDS)
        ),
        "reading": ResponsePair(
            query_lone_member(folder / "c", ours, reads),
            query_lone_member(folder / "d", read_only_java_command, reads),
        ),
    }


KINDS: tuple[tuple[str, Launcher], ...] = (("a", ours), ("b", java))


def query_standalone(folder: Path, launcher: Launcher) -> Responses:
    """Query a standalone server."""
    with Ensemble(folder / "alone", [launcher], settings=SETTINGS) as servers:
        server = servers.start_alone()
        client = Client(Asked(server.ports.client))
        client.line.link.sendall(struct.pack(">iii", 8, 77, PING))
        (ping,) = struct.unpack_from(">i", client.line.frame())
        client.close()
        return collect_responses(server)._replace(acls=acl_outcomes(server), ping=ping)


def query_lone_member(
    folder: Path, launcher: Launcher, extra: dict[str, str]
) -> Responses:
    """Query an ensemble member whose peers are down."""
    settings = SETTINGS | extra
    with Ensemble(folder / "three", [launcher] * 3, settings=settings) as servers:
        servers[1].start()
        ready_reply = "ro" if extra else "imok"
        word = "isro" if extra else "ruok"
        servers.wait_for(lambda: servers[1].ask(word) == ready_reply, "it is there")
        servers.wait_for(lambda: is_listening(servers[1]), "its AdminServer is there")
        return collect_responses(servers[1])


def is_listening(server: Server) -> bool:
    try:
        return bool(command(server, "ruok"))
    except urllib.error.URLError:
        return False


def collect_responses(server: Server) -> Responses:
    return Responses(
        {word: server.ask(word) for word in FOUR_LETTER_WORDS},
        {name: command(server, name) for name in COMMANDS},
    )


def command(server: Server, name: str) -> tuple[str, str | None]:
    """Run an AdminServer command using a container's service name as the host."""
    url = f"http://{LOOPBACK}:{server.ports.admin}/commands/{name}"
    request = urllib.request.Request(url, headers={"Host": "zookeeper:8080"})
    try:
        with urllib.request.urlopen(request) as answer:
            document = json.load(answer)
    except urllib.error.HTTPError as error:
        return name, str(error.code)
    return document["command"], document["error"]


def acl_outcomes(server: Server) -> dict[tuple[str, str], str]:
    """Return the outcome of using each of these ids in an ACL."""
    found = {}
    with connected(server.address) as client:
        for number, (scheme, name) in enumerate(ACL_IDS):
            try:
                client.create(f"/{number}", acl=[ACL(1, Id(scheme, name))])
                client.set(f"/{number}", b"")
            except KazooException as error:
                found[scheme, name] = type(error).__name__
            else:
                found[scheme, name] = "written, though only READ is granted"
    return found


@pytest.mark.parametrize("state", ["alone", "looking", "reading"])
def test_four_letter_word_whitelist_behaves_like_java(
    states: dict[str, ResponsePair], state: str
) -> None:
    for word in FOUR_LETTER_WORDS:
        our_result, java_result = (
            text_shape(seen.words[word]) for seen in states[state]
        )
        assert _strip_version(our_result) == _strip_version(java_result)


def _strip_version(text: str) -> str:
    return re.sub(r"version: .*", "", text)


# A name that zoo.cfg does not give to this server may not have these from ours.
REFUSED_COMMANDS = {
    *("connection_stat_reset", "crst", "initial_configuration", "icfg", "srst", "stmk"),
    *("observer_connection_stat_reset", "orst", "set_trace_mask", "stat_reset"),
    *("system_properties", "sysp"),
}


@pytest.mark.parametrize("state", ["alone", "looking", "reading"])
def test_admin_command_names_and_errors_match_java(
    states: dict[str, ResponsePair], state: str
) -> None:
    our_result, java_result = states[state]
    extra_names = EXTRA_COMMANDS_WHILE_LOOKING if state == "looking" else set()
    for name in {*COMMANDS} - extra_names - REFUSED_COMMANDS:
        assert our_result.commands[name] == java_result.commands[name]
    assert {our_result.commands[name] for name in REFUSED_COMMANDS} == {
        (n, "421") for n in REFUSED_COMMANDS
    }


def test_acl_validation_matches_java(states: dict[str, ResponsePair]) -> None:
    our_result, java_result = states["alone"]
    assert our_result.acls == java_result.acls
    assert our_result.acls["digest", "a:b:"] == "NoAuthError"


def test_ping_reply_uses_xid_minus_two(states: dict[str, ResponsePair]) -> None:
    assert [seen.ping for seen in states["alone"]] == [-2, -2]


def test_every_property_that_java_reads_is_known() -> None:
    """Finds the property names in the jar's string constants; some are prefixes."""
    found: set[str] = set()
    with ZipFile(JAR_DIR / "zookeeper.jar") as jar:
        for entry in jar.namelist():
            if entry.endswith(".class"):
                texts = re.findall(rb"\x01..(zookeeper\.[\w.-]+)", jar.read(entry))
                found |= {text.decode().removeprefix("zookeeper.") for text in texts}
    assert len(found) > 100
    unknown = {name for name in found if not find_key(name)}
    assert {
        name for name in unknown if not NON_SERVER_KEY_PATTERN.fullmatch(name)
    } == set()
