"""The stored verdicts on learners' files are what Apache ZooKeeper does with them."""

import pytest

from tests.interop.ensemble_verdict import java_verdict
from tests.labctl.diagnosis import slips
from tools.harness.labs import labs

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.fixture
def base_port(tmp_path):
    for cli in labs(tmp_path / "home"):  # it reserves a block of ports
        yield cli.base_port


@pytest.mark.full(in_system=["bom"])
@pytest.mark.long(
    in_full=["no-admin-port", "quorum-shared", "gbk-comment", "ids-from-0"]
)
@pytest.mark.parametrize("name", slips.names())
def test_java_gives_the_stored_verdict(name, tmp_path, request, base_port):
    verdict = java_verdict(slips.generate(name), tmp_path, base_port)
    if request.config.getoption("--rewrite"):
        slips.store_verdict(name, verdict)
    stored = slips.stored_verdicts()[name]
    # Which step fails can depend on an election's timing; whether one fails does not.
    assert (verdict.outcome == slips.SURVIVES) == (stored.outcome == slips.SURVIVES)
    assert (verdict.error, verdict.digest) == (stored.error, stored.digest)
