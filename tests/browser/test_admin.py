"""A web page may read a server's status from the AdminServer, but change nothing.

The attacker's host name resolves to this machine, as after DNS rebinding.
"""

import json
from collections.abc import Iterator
from pathlib import Path
from urllib.request import urlopen

import pytest

from tests.e2e.test_process import NodeSetup
from tools.harness.browser.chromium import Page

pytestmark = pytest.mark.browser

DNS_REBINDING_FLAG = "--host-resolver-rules=MAP evil.example 127.0.0.1"
BODY_TEXT_JS = "document.body.innerText"
FAULTS_URL = "/commands/quorumlab/link-faults"
CUT = '[{"to": 2, "action": "cut", "id": "x", "for_ms": 60000}]'


@pytest.fixture
def server(tmp_path: Path) -> Iterator[str]:
    """Start one server; return its AdminServer's address without the host name."""
    setting = NodeSetup(tmp_path)
    setting.text += "quorumlab.lab=x\n"
    with setting.running(QUORUMLAB_TOKEN="secret"):
        setting.wait_looking()
        yield f":{setting.ports.admin}"


@pytest.fixture
def page(tmp_path: Path) -> Iterator[Page]:
    with Page(tmp_path / "profile", DNS_REBINDING_FLAG) as opened:
        yield opened


def active(server: str) -> object:
    with urlopen(f"http://127.0.0.1{server}{FAULTS_URL}", timeout=10) as answer:
        return json.load(answer)


def test_foreign_host_name_cannot_read_system_properties(
    page: Page, server: str
) -> None:
    page.open(f"http://localhost{server}/commands/system_properties")
    assert "zookeeper.quorumlab.lab" in page.evaluate(BODY_TEXT_JS)
    page.open(f"http://evil.example{server}/commands/system_properties")
    assert page.evaluate(BODY_TEXT_JS).startswith(
        "under this name the server only tells"
    )


def test_web_page_cannot_inject_a_fault_from_any_origin(
    page: Page, server: str
) -> None:
    for host in ("evil.example", "localhost", "127.0.0.1"):
        page.open(f"http://{host}{server}/commands/ruok")
        post_js = f"fetch('{FAULTS_URL}', {{method: 'POST', body: {json.dumps(CUT)}}})"
        status = page.evaluate(f"{post_js}.then(answer => answer.status)")
        assert status == (421 if host == "evil.example" else 403), host
    assert active(server) == []
