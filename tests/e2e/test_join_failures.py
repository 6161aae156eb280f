"""A server that cannot join says why, in its log and in `labctl why`."""

import re

import pytest

from labctl.cli.reports.why import document, reasons
from labctl.core.events.recording import parse
from labctl.core.narration.timeline import Timeline
from tests.e2e.procedures import configure
from tests.support.certificates import CertificateAuthority
from tests.support.messages import pattern_of
from tools.harness.ensemble import Ensemble, ours

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

LOGIN_MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"


def why(servers, sid):
    """Return the failures that `labctl why SID` shows."""
    lines = [line for s in servers.servers for line in s.events.read_text().split("\n")]
    (reason,) = reasons(Timeline(parse("run", lines)), [str(sid)], 0)
    return "\n".join(document(reason, "en")["failures"])


def assert_cannot_join(servers, sid, logged, shown):
    """Start this server last; assert that it cannot join, and reports why."""
    servers.start(*({1, 2, 3} - {sid}))
    server = servers[sid]
    server.start()
    servers.wait_for(lambda: logged in server.log(), f"the log says {logged}")
    servers.wait_for(lambda: re.search(shown, why(servers, sid)), f"why says {shown}")
    assert not server.mode()


def test_join_failure_explains_a_newer_accepted_epoch(tmp_path):
    with Ensemble(tmp_path, [ours] * 3) as servers:
        servers.start()
        for server in servers.servers:
            server.kill()
        (servers[3].data / "acceptedEpoch").write_text("7")
        assert_cannot_join(
            servers,
            3,
            "is less than accepted epoch, 7",
            pattern_of("lost.older-epoch", accepted=7),
        )


@pytest.mark.parametrize("sid", [1, 3])
def test_join_failure_explains_an_expired_certificate(tmp_path, sid):
    authority = CertificateAuthority()
    settings = {
        "sslQuorum": "true",
        "ssl.quorum.keyStore.location": authority.sign("zk").pem(tmp_path / "key"),
        "ssl.quorum.trustStore.location": authority.trust_store(tmp_path / "ca"),
    }
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as servers:
        expired_pem = authority.sign("zk", days=-1).pem(tmp_path / "expired")
        configure(servers[sid], {"ssl.quorum.keyStore.location": expired_pem})
        logged = "says that our certificate has expired"
        assert_cannot_join(servers, sid, logged, pattern_of("TlsRefused.ours-expired"))
        peer = servers[2]
        expected_log_text = "the peer's certificate has expired"
        servers.wait_for(lambda: expected_log_text in peer.log(), expected_log_text)


def test_join_failure_explains_a_wrong_sasl_password(tmp_path):
    def jaas_config(password):
        path = tmp_path / f"{password}.conf"
        path.write_text(
            f'QuorumServer {{ {LOGIN_MODULE} required user_zk="right"; }};\n'
            f"QuorumLearner {{ {LOGIN_MODULE} required"
            f' username="zk" password="{password}"; }};\n'
        )
        return {"java.security.auth.login.config": path}

    keys = ("enableSasl", "learnerRequireSasl", "serverRequireSasl")
    settings = {f"quorum.auth.{key}": "true" for key in keys} | jaas_config("right")
    with Ensemble(tmp_path, [ours] * 3, settings=settings) as servers:
        configure(servers[1], jaas_config("wrong"))
        assert_cannot_join(
            servers,
            1,
            "rejected our user name or password",
            pattern_of("lost.sasl.refused"),
        )


def test_join_failure_explains_a_tls_mismatch(tmp_path):
    authority = CertificateAuthority()
    settings = {
        "sslQuorum": "true",
        "ssl.quorum.keyStore.location": authority.sign("zk").pem(tmp_path / "key"),
        "ssl.quorum.trustStore.location": authority.trust_store(tmp_path / "ca"),
    }
    with Ensemble(tmp_path, [ours] * 3) as servers:
        configure(servers[3], settings)
        assert_cannot_join(
            servers, 3, "during the handshake", pattern_of("TlsRefused.closed")
        )
        expected_log_text = "the peer uses TLS, but sslQuorum is off here"
        servers.wait_for(
            lambda: expected_log_text in servers[1].log(), expected_log_text
        )
