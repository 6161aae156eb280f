"""`up --config` and `doctor` report the same problems for the same files."""

import sys
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import LANGUAGES, text
from labctl.core.config.topology import LabSpec
from labctl.core.operations.up import up
from labctl.diagnosis.doctor import addresses, report
from labctl.diagnosis.doctor.finding import CONSIDER, FIX, Finding

CONF_DIR = Path(__file__).parents[3] / "conf"
BAD_EDIT_BY_FINDING = {
    "not-a-number": ("tickTime=2000", "tickTime=soon"),
    "typo": ("initLimit", "initlimit"),
    "no-data-dir": ("dataDir=", "#dataDir="),
    "server-line": ("server.1=127.0.0.1:2888:3888", "server.1=here"),
    "ports-same": ("server.2=127.0.0.1:2889:3889", "server.2=127.0.0.1:3889:3889"),
    "dynamic-missing": ("clientPort", "dynamicConfigFile=FOLDER/none\nclientPort"),
}


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path / "home"))
    monkeypatch.setattr(addresses, "addresses_of", lambda _: ["192.0.2.1"])
    for number in (1, 2, 3):
        source = (CONF_DIR / f"zoo_sample{number}.cfg").read_text()
        (tmp_path / f"zoo{number}.cfg").write_text(source)
    (tmp_path / "myid").write_text("2\n")
    return tmp_path / "zoo2.cfg"


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize("key", BAD_EDIT_BY_FINDING)
def test_up_reports_config_errors_like_doctor_and_starts_nothing(
    key: str, lang: str, file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    faulty_text = file.read_text().replace(*BAD_EDIT_BY_FINDING[key])
    file.write_text(faulty_text.replace("FOLDER", file.parent.as_posix()))
    findings = report.check_files([file], lambda _: ["192.0.2.1"])
    faults = [finding for finding in findings if finding.severity == FIX]
    assert key in {finding.key for finding in faults}
    with pytest.raises(LabError) as raised:
        up("x", LabSpec(config=str(file)), Console(lang), together=False, sure=True)
    assert raised.value.code == USAGE
    assert raised.value.message.key == "doctor.refused-to-run"
    assert raised.value.message.params["n"] == len(faults)
    output = capsys.readouterr().out
    assert [
        finding for finding in faults if finding_text(finding, lang) not in output
    ] == []
    assert not list((file.parent / "home").glob("labs/x/lab.json"))


def finding_text(finding: Finding, lang: str) -> str:
    return f"{finding.where}: {text(finding.what, lang)}".removeprefix(": ")


@pytest.mark.parametrize("lang", LANGUAGES)
def test_up_prints_a_warning_once_and_no_production_advice(
    lang: str, file: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    folder = file.parent
    for number in (1, 2, 3):  # a myid for each: none is another's
        (folder / f"n{number}").mkdir()
        (folder / f"zoo{number}.cfg").rename(folder / f"n{number}/zoo.cfg")
        (folder / f"n{number}/myid").write_text(f"{number}\n")
    config_paths = sorted(folder.glob("n*/zoo.cfg"))
    production_advice = report.check_files(config_paths, lambda _: ["192.0.2.1"])
    assert "words-few" in {finding.key for finding in production_advice}
    for path in config_paths:
        path.write_text(path.read_text() + "\nforceSync=no\n")
    findings = report.check_files(config_paths, lambda _: ["192.0.2.1"])
    assert {finding.severity for finding in findings} == {CONSIDER}
    report.require_valid_config(Console(lang), config_paths)
    (line,) = capsys.readouterr().out.splitlines()
    first = next(finding for finding in findings if finding.key == "no-fsync")
    assert finding_text(first, lang) in line


def test_standalone_file_is_refused_with_the_command_that_runs_it(file: Path) -> None:
    file.write_text("tickTime=2000\ndataDir=/var/lib/zookeeper\nclientPort=2181\n")
    with pytest.raises(LabError) as raised:
        up("x", LabSpec(config=str(file)), Console("en"), together=False, sure=True)
    assert raised.value.code == USAGE
    assert join_command([sys.executable, "-m", "node", str(file)]) in str(raised.value)
