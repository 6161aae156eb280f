"""What labctl says about a server whose zoo.cfg keeps it out of its ensemble."""

import re
from pathlib import Path

import pytest

from tests.support.certificates import CertificateAuthority
from tests.support.messages import says
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.e2e


def zoo_cfg(cli: Cli, sid: int) -> Path:
    (path,) = cli.home.glob(f"labs/*/n{sid}/zoo.cfg")
    return path


def append(cli: Cli, sid: int, *lines: str) -> None:
    with zoo_cfg(cli, sid).open("a") as file:
        file.writelines(f"{line}\n" for line in lines)


def start_and_wait_for_diagnosis(cli: Cli, key: str, **params: object) -> None:
    """Start n1, which cannot join, and interrupt the command that waits for it."""
    with cli.popen("start", "1") as start:
        try:
            wait_for(lambda: says(cli.ok("why", "1"), key, **params), key)
        finally:
            start.terminate()


def test_wrong_quorum_port_is_explained_and_the_server_can_be_stopped(
    cli: Cli,
) -> None:
    cli.up()
    cli.ok("stop", "1")
    path = zoo_cfg(cli, 1)
    text = path.read_text()
    (port,) = map(int, re.findall(r"(?m)^server\.2=[^:]+:(\d+)", text))
    unused = port + 3
    path.write_text(text.replace(f":{port}:", f":{unused}:"))

    start_and_wait_for_diagnosis(cli, "LeaderLost.refused.at", port=unused)
    assert says(cli.ok("why"), "LeaderLost.refused.elsewhere", leader=2, port=port)
    wait_for(lambda: cli.status()["nodes"][0]["state"] == "FOLLOWING", "it dials")
    cli.ok("stop", "1")


def test_why_shows_the_error_of_a_failed_start(cli: Cli) -> None:
    cli.up()
    cli.ok("stop", "1")
    append(cli, 1, "sslQuorum=maybe", "ssl.quorum.keyStore.password=hunter2")
    assert cli.run("start", "1").returncode == 1
    for command in (("why", "1"), ("why",), ("why", "1", "-o", "json")):
        assert "sslQuorum must be true or false" in cli.ok(*command)
    assert "sslQuorum" not in cli.ok("why", "2")
    assert "hunter2" not in cli.ok("config", "1")
    assert "hunter2" in cli.ok("config", "1", "--no-comments")


@pytest.mark.slow
def test_tls_is_enabled_by_rolling_restart_and_a_wrong_host_is_explained(
    cli: Cli, tmp_path: Path
) -> None:
    authority = CertificateAuthority()
    store_settings = (
        f"ssl.quorum.keyStore.location={authority.sign('n').pem(tmp_path / 'n.pem')}",
        f"ssl.quorum.trustStore.location={authority.trust_store(tmp_path / 'ca.pem')}",
    )
    cli.up()
    for lines in (
        (*store_settings, "portUnification=true"),
        ("sslQuorum=true",),
        ("portUnification=false",),
    ):
        for sid in (1, 2, 3):
            append(cli, sid, *lines)
        cli.ok("restart", "--rolling", "all")
    log = zoo_cfg(cli, 1).with_name("node.log")
    assert "Using TLS encrypted quorum communication" in log.read_text()
    assert "our certificate does not name" not in log.read_text()

    cli.ok("stop", "1")
    wrong = authority.sign("elsewhere", hosts=False).pem(tmp_path / "elsewhere.pem")
    append(cli, 1, f"ssl.quorum.keyStore.location={wrong}")
    start_and_wait_for_diagnosis(cli, "TlsRefused.wrong-host")
    assert "our certificate does not name 127.0.0.1" in log.read_text()
