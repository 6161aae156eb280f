"""`labctl read` reports the right cause first for each fault on real Java servers."""

import subprocess
import sys

import pytest

from labctl.diagnosis.logs.findings import find
from labctl.diagnosis.logs.report import read_files
from tests.support.namespaces import in_own_network

pytestmark = [pytest.mark.interop, pytest.mark.slow]

# By fault: the first finding, and its likeliest cause.
FIRST_FINDING_BY_FAULT = {
    "peer_stopped": ("peer-down", "stopped"),
    "election_port_dropped": ("peer-silent", "dropped"),
    "election_port_rejected": ("peer-no-route", "rejected"),
    "proxy_closes": ("peer-turned-away", "proxy"),
    "peer_name_misspelt": ("name-unknown", "name"),
    "quorum_port_dropped": ("join-silent", "dropped"),
    "tls_on_one_side": ("peer-tls", "tls"),
    "quorum_password_differs": ("sasl-login", "password"),
    "client_without_quorum": ("client-turned-away", "no-quorum"),
    "client_port_taken": ("port-taken", None),
    "myid_not_listed": ("my-id-strange", None),
}
assert len({key for key, _ in FIRST_FINDING_BY_FAULT.values()}) == len(
    FIRST_FINDING_BY_FAULT
)


@pytest.fixture(scope="module")
def isolated():
    """The command prefix that runs a program in its own network namespace."""
    return in_own_network()


@pytest.mark.full(in_system=["peer_*", "client_*", "myid_*"])
@pytest.mark.parametrize("fault", FIRST_FINDING_BY_FAULT)
def test_first_log_finding_names_the_injected_fault(
    fault, isolated, tmp_path, pytestconfig
):
    command = [*isolated, sys.executable, "-m", "tests.interop.java_faults"]
    subprocess.run([*command, fault, tmp_path], check=True, cwd=pytestconfig.rootpath)
    log = tmp_path / f"{fault}.log"
    first = find(read_files([str(log)]))[0]
    cause = first.failure.candidates()[0].key if first.failure else None
    assert (first.key, cause) == FIRST_FINDING_BY_FAULT[fault], log.read_text()
    assert first.act
