"""TLS and SASL handshakes over real sockets: the outcome that each side sees."""

import asyncio
from contextlib import suppress

import pytest

from node.config.config import read_config
from node.sasl.peers import PeerLoginSettings
from node.shell import peer_login
from node.shell.failures import close_reason, connect_failure_reason
from node.shell.secure import Credentials, Sockets
from node.system.loop import new_loop
from node.tls.settings import quorum_tls
from node.wire.notification import Greeting, pack_greeting
from tests.support.certificates import CertificateAuthority
from tools.harness.ensemble import LOOPBACK, free_ports

GREETING = pack_greeting(Greeting(3, (f"{LOOPBACK}:3888",)))
ROOT = CertificateAuthority("root")


@pytest.fixture(params=["default", "asyncio"])
def run(request, monkeypatch):
    """Run a coroutine on each event loop that a server may use."""
    monkeypatch.setenv("QUORUMLAB_LOOP", request.param)
    with asyncio.Runner(loop_factory=new_loop) as runner:
        yield runner.run


class RecordingProtocol(asyncio.Protocol):
    """A protocol that records its first data, or why the connection ended."""

    def __init__(self):
        self.outcome = asyncio.get_running_loop().create_future()
        self.transport = None

    def record(self, outcome):
        if not self.outcome.done():
            self.outcome.set_result(outcome)

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.record(data)
        self.transport.write(b"welcome")

    def connection_lost(self, exc):
        self.record(close_reason(exc))


async def connect(acceptor, dialer, *, disconnect=False):
    """Send a greeting; return what the accepting and the calling side saw."""
    server, caller = RecordingProtocol(), RecordingProtocol()
    acceptor.refused = lambda _address, reason: server.record(reason)
    port = free_ports().election
    listener = await acceptor.listen(lambda: server, LOOPBACK, port)
    try:
        await dialer.connect(lambda: caller, LOOPBACK, port)
    except OSError as error:
        caller.record(connect_failure_reason(error))
    else:
        caller.transport.write(GREETING)
        if disconnect:
            caller.transport.close()
    outcomes = await server.outcome, await caller.outcome
    listener.close()
    for end in (server, caller):
        with suppress(AttributeError):  # it never had a connection
            end.transport.abort()
    await asyncio.sleep(0)
    return outcomes


@pytest.fixture
def tls(tmp_path_factory):
    def sockets(identity, trusted_authority, *lines):
        folder = tmp_path_factory.mktemp("stores")
        keys = identity.pem(folder / "key.pem")
        trust_store = trusted_authority.trust_store(folder / "trust.pem")
        lines += ("dataDir=/d", "sslQuorum=true")
        lines += (f"ssl.quorum.keyStore.location={keys.as_posix()}",)
        lines += (f"ssl.quorum.trustStore.location={trust_store.as_posix()}",)
        settings = quorum_tls(read_config("zoo.cfg", "\n".join(lines)))
        return Sockets(Credentials(settings), print)

    return sockets


def test_trusting_only_the_issuing_ca_is_sufficient(run, tls):
    issuer = CertificateAuthority("issuer", issuer=ROOT)
    contexts = [tls(issuer.sign(name), issuer) for name in ("a", "b")]
    assert run(connect(*contexts)) == (GREETING, b"welcome")


def test_trusting_only_the_peer_certificate_is_sufficient(run, tls):
    a, b = ROOT.sign("a"), ROOT.sign("b")
    assert run(connect(tls(a, b), tls(b, a))) == (GREETING, b"welcome")


def test_trusting_one_certificate_does_not_trust_its_siblings(run, tls):
    a, b, other = ROOT.sign("a"), ROOT.sign("b"), ROOT.sign("other")
    assert run(connect(tls(a, b), tls(other, a))) == ("foreign", "TLS: ours-refused")


@pytest.mark.parametrize(
    ("bad", "their_reason", "our_reason"),
    [
        (ROOT.sign("old", days=-1), "expired", "ours-expired"),
        (CertificateAuthority("other").sign("eve"), "foreign", "ours-refused"),
    ],
    ids=["expired", "foreign"],
)
def test_both_sides_learn_why_a_certificate_is_refused(
    run, tls, bad, their_reason, our_reason
):
    valid_identity = ROOT.sign("good")
    assert run(connect(tls(valid_identity, ROOT), tls(bad, ROOT))) == (
        their_reason,
        f"TLS: {our_reason}",
    )
    assert run(connect(tls(bad, ROOT), tls(valid_identity, ROOT))) == (
        our_reason,
        f"TLS: {their_reason}",
    )


def test_both_sides_learn_that_tls_versions_differ(run, tls):
    old, new = (
        tls(ROOT.sign("zk"), ROOT, f"ssl.quorum.protocol=TLSv1.{minor_version}")
        for minor_version in (2, 3)
    )
    assert run(connect(new, old)) == ("version", "TLS: version")


@pytest.mark.parametrize(
    ("allowed", "outcome"), [("true", GREETING), ("false", "wrong-host")]
)
def test_reverse_dns_lookup_setting_controls_host_name_verification(
    run, tls, allowed, outcome
):
    setting = f"ssl.quorum.allowReverseDnsLookup={allowed}"
    server_side = tls(ROOT.sign("a"), ROOT, setting)
    assert run(connect(server_side, tls(ROOT.sign_without_ip("b"), ROOT)))[0] == outcome


def test_greeting_survives_a_disconnect_during_the_reverse_lookup(run, tls):
    acceptor, dialer = tls(ROOT.sign("a"), ROOT), tls(ROOT.sign_without_ip("b"), ROOT)
    assert run(connect(acceptor, dialer, disconnect=True))[0] == GREETING


@pytest.mark.parametrize("required", [False, True])
def test_peer_without_sasl_is_accepted_unless_sasl_is_required(
    run, monkeypatch, required
):
    monkeypatch.setattr(peer_login, "DETECTION_TIMEOUT_S", 0)
    if required:
        monkeypatch.setattr(peer_login, "LOGIN_TIMEOUT_S", 0.05)
    login_settings = PeerLoginSettings(
        {"zk": "pw"}, "zk", "pw", login_required=required, sends_login=required
    )
    plain_sockets = Sockets(None, print)

    def publish(note):
        server_side.refused("", note.event.why)

    server_side = peer_login.SaslSockets(
        plain_sockets, login_settings, "election", publish
    )
    server_side.greeting = GREETING
    assert run(connect(server_side, plain_sockets))[0] == (
        "silent" if required else GREETING
    )
