"""`doctor` and `up --config` agree with Apache ZooKeeper about learners' files."""

import json

import pytest

from labctl.base.i18n.text import text
from labctl.core.execution.sandbox import Sandbox
from labctl.diagnosis.doctor import report
from labctl.diagnosis.doctor.finding import FIX
from tests.labctl.diagnosis import slips
from tests.support.messages import says

VERDICTS = slips.stored_verdicts()
BASE_PORT = 21000  # simulated servers open no port

# The findings that explain each of Java's errors.
REASONS_BY_ERROR = {
    "Address already in use": {"port-twice", "client-port-twice", "client-port-taken"},
    "myid file is missing": {"my-id-missing", "backslash"},
    "is not a number": {"my-id-text"},
    "not in the peer list": {"my-id-not-listed"},
    "must be different": {"ports-same"},
    "does not have the form": {"server-line"},
    "Address unresolved": {"java-refuses"},
    "NumberFormatException": {"not-a-number"},
    "dataDir is not set": {"no-data-dir", "utf-16"},
    "initLimit is not set": {"no-limit", "bom"},
    "syncLimit is not set": {"no-limit"},
}
# Where Java logs no error, or only a consequence, such as a clash on a port.
REASON_BY_SLIP = {
    "myid-twice": "my-id-twice",
    "data-shared": "data-dir-twice",
    "client-missing": "no-client-port",
    "tick-overflows": "tick-overflow",
    "tick-overflows-sessions": "tick-overflow",
    "file1-server2-quorum": "list-ports",
    "file1-server3-quorum": "list-ports",
    "file2-server2-swapped": "swapped",
    "file3-lacks-server1": "list-lacks",
}
# Valid files that are not three voters: what `doctor` and `up` must say about them.
TOO_FEW_VOTERS = {
    "observer": ("even", "Only two servers vote"),
    "voter-without-file": ("even", "there is no file"),
    "no-server-lines": ("c-no-servers", "lists no servers"),
}
# Java's outcome turns on who starts first and who leads, which no file says.
# A finding names the disagreement; `up` refuses if a likely leader cannot be followed.
DECIDED_BY_ORDER = {
    "file2-server3-quorum": ("list-ports", 2),
    "file3-server1-election": ("list-latent", 0),
}
# The lab's own server reads these lines, and the lab chooses its own data folders.
RUNS_IN_A_LAB = {"java-refuses", "backslash"}


def sets(*, surviving):
    return [
        name
        for name, verdict in VERDICTS.items()
        if (verdict.outcome == slips.SURVIVES) == surviving
        and name not in DECIDED_BY_ORDER
    ]


@pytest.fixture
def root(tmp_path, monkeypatch):
    folder = tmp_path / "learner"
    folder.mkdir()
    monkeypatch.chdir(folder)
    return folder


@pytest.fixture
def lab(tmp_path):
    with Sandbox(home=tmp_path / "home") as sandbox:
        yield sandbox


def write_set(name, root):
    """Write a set; return the pattern of its files, and the doctor's findings."""
    files = slips.generate(name)
    paths = slips.write(files, root, BASE_PORT)
    pattern = files[0].path.replace("{n}", "*").replace("{letter}", "*")
    return pattern, report.doctor([path.relative_to(root) for path in paths]).findings


def contents(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def real_reasons(name):
    slip = name.rpartition("+")[2]
    if slip in REASON_BY_SLIP:
        return {REASON_BY_SLIP[slip]}
    return REASONS_BY_ERROR[VERDICTS[name].error]


def test_every_set_has_a_verdict_on_its_current_files():
    """To renew them: pytest --long --rewrite tests/interop/test_learner_configs.py."""
    digests = {name: slips.digest(slips.generate(name)) for name in slips.names()}
    assert {name: verdict.digest for name, verdict in VERDICTS.items()} == digests


@pytest.mark.slow
@pytest.mark.parametrize("name", sets(surviving=True))
def test_set_that_survives_on_java_has_no_fault_and_survives_in_a_lab(name, root, lab):
    pattern, findings = write_set(name, root)
    assert [finding.key for finding in findings if finding.severity == FIX] == []
    before = contents(root)
    started = lab.run(["up", "--config", pattern])
    assert started.code == 0, started.out + started.err
    assert says(started.out, "verdict.yes", have=3, voters=3)
    assert lab.run("kill leader", mute=True).code == 0
    nodes = json.loads(lab.run("status --json").out)["nodes"]
    assert sorted(node["state"] for node in nodes) == ["DOWN", "FOLLOWING", "LEADING"]
    assert contents(root) == before


@pytest.mark.parametrize("name", sets(surviving=False))
def test_set_that_fails_on_java_gets_the_real_reason(name, root, lab):
    pattern, findings = write_set(name, root)
    result = lab.run(["up", "--config", pattern, "--brief"])
    output = " ".join((result.out + result.err).split())
    if too_few := TOO_FEW_VOTERS.get(name.rpartition("+")[2]):
        key, words = too_few
        assert key in {finding.key for finding in findings}
        assert words in output
        return
    faults = [finding for finding in findings if finding.severity == FIX]
    named = [fault for fault in faults if fault.key in real_reasons(name)]
    assert named, (VERDICTS[name], findings)
    assert " ".join(text(named[0].what, "en").split()) in output
    assert result.code == (0 if {f.key for f in faults} <= RUNS_IN_A_LAB else 2)


@pytest.mark.parametrize("name", DECIDED_BY_ORDER)
def test_set_whose_fate_depends_on_the_order_gets_the_reason(name, root, lab):
    key, code = DECIDED_BY_ORDER[name]
    pattern, findings = write_set(name, root)
    finding = next(finding for finding in findings if finding.key == key)
    result = lab.run(["up", "--config", pattern, "--brief"])
    assert text(finding.what, "en") in " ".join(result.out.split())
    assert result.code == code
