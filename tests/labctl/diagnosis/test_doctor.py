"""`doctor` finds each planted config mistake, with its file and line."""

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import LabError
from labctl.base.i18n.text import CATALOG
from labctl.core.config.topology import LabSpec, plan
from labctl.core.runtimes.base import DOWN, UP, NodeRun
from labctl.diagnosis.doctor import machine, report
from labctl.diagnosis.doctor.finding import CONSIDER, FINE, FIX, Finding
from node.config.config_keys import KEYS
from tests.node.test_security_settings import (
    RUN_TOGETHER_SECRET_LINES,
    SECRET,
    SECRET_LINES,
)

SERVERS = [f"server.{n}=zk{n}:2888:3888" for n in (1, 2, 3)]
VALID_CONFIG = [
    "tickTime=2000",
    "initLimit=10",
    "syncLimit=5",
    "clientPort=2181",
    "autopurge.purgeInterval=24",
    "4lw.commands.whitelist=ruok,srvr",
    *SERVERS,
]
ConfigEdit = Callable[[list[str]], list[str]]


def ensemble(folder: Path, change: ConfigEdit, *, changed_sid: int = 1) -> list[Path]:
    """Write three valid zoo.cfg files, then apply a change to one of them."""
    paths = []
    for sid in (1, 2, 3):
        data = folder / f"data{sid}"
        data.mkdir()
        (data / "myid").write_text(f"{sid}\n")
        lines = [*VALID_CONFIG, f"dataDir={data}", f"dataLogDir={folder / f'log{sid}'}"]
        path = folder / f"zoo{sid}.cfg"
        path.write_text(
            "\n".join(change(lines) if sid == changed_sid else lines) + "\n"
        )
        paths.append(path)
    return paths


def findings_for(paths: list[Path]) -> list[Finding]:
    findings = report.check_files(
        paths, lambda host: [] if host == "nowhere" else ["127.0.0.1"]
    )
    # the tests' own folder may be below /tmp
    return [finding for finding in findings if finding.key != "in-tmp"]


def add(*new_lines: str) -> ConfigEdit:
    return lambda lines: [*lines, *new_lines]


def replace_text(old: str, new: str) -> ConfigEdit:
    return lambda lines: [line.replace(old, new) for line in lines]


def drop_lines(start: str) -> ConfigEdit:
    return lambda lines: [line for line in lines if not line.startswith(start)]


CONFIG_MISTAKES: list[tuple[str, str, ConfigEdit]] = [
    ("id-twice", FIX, add("server.2=zk9:2888:3888")),
    ("comment", FIX, replace_text("ruok,srvr", "ruok,srvr # for monitors")),
    ("key-twice", CONSIDER, add("tickTime=2000")),
    ("typo", CONSIDER, replace_text("tickTime", "ticktime")),
    ("typo", FIX, replace_text("syncLimit", "synclimit")),
    ("typo", CONSIDER, add("zookeeper.skipACL=yes")),
    ("typo", FIX, add("ssl.quorum.keyStore.pasword=x")),
    ("joined", FIX, add("maxClientCnxns=60 ssl.keyStore.password=x")),
    ("unknown", CONSIDER, add("colour=blue")),
    ("jvm-only", CONSIDER, add("jute.maxbuffer=1")),
    ("jvm-only", CONSIDER, add("znode.container.maxPerMinute=9")),
    ("not-a-flag", FIX, add("quorumListenOnAllIPs=yes")),
    ("not-a-number", FIX, replace_text("tickTime=2000", "tickTime=2s")),
    ("no-client-port", FIX, drop_lines("clientPort")),
    ("port-range", FIX, replace_text("clientPort=2181", "clientPort=99999")),
    ("election-alg", FIX, add("electionAlg=1")),
    ("tick-zero", FIX, replace_text("tickTime=2000", "tickTime=0")),
    ("tick-odd", CONSIDER, replace_text("tickTime=2000", "tickTime=20")),
    ("no-limit", FIX, drop_lines("initLimit")),
    ("limit-zero", FIX, replace_text("syncLimit=5", "syncLimit=-1")),
    ("sync-short", CONSIDER, replace_text("syncLimit=5", "syncLimit=1")),
    ("init-short", CONSIDER, replace_text("initLimit=10", "initLimit=2")),
    ("session-range", FIX, add("minSessionTimeout=9000", "maxSessionTimeout=8000")),
    ("session-range", FIX, add("maxSessionTimeout=3000")),
    ("no-data-dir", FIX, drop_lines("dataDir")),
    (
        "relative",
        CONSIDER,
        lambda lines: [*drop_lines("dataDir")(lines), "dataDir=data1"],
    ),
    ("log-dir", CONSIDER, drop_lines("dataLogDir")),
    ("no-purge", CONSIDER, drop_lines("autopurge")),
    ("no-purge", CONSIDER, replace_text("Interval=24", "Interval=-1")),
    ("retain", CONSIDER, add("autopurge.snapRetainCount=1")),
    ("words-few", CONSIDER, drop_lines("4lw")),
    ("words-all", CONSIDER, replace_text("ruok,srvr", "*")),
    ("no-fsync", CONSIDER, add("forceSync=no")),
    ("trailing", CONSIDER, replace_text("syncLimit=5", "syncLimit=5  ")),
    ("bom", CONSIDER, replace_text("tickTime=2000", "\ufefftickTime=2000")),
    ("bom", FIX, lambda lines: ["\ufeffinitLimit=10", *drop_lines("initLimit")(lines)]),
    ("crlf", CONSIDER, replace_text("tickTime=2000", "tickTime=2000\r")),
    ("broken", FIX, add(r"dataDir=\u12")),
    ("any-address", CONSIDER, replace_text("server.1=zk1", "server.1=0.0.0.0")),
    (
        "any-address",
        FIX,
        replace_text("server.1=zk1", "reconfigEnabled=true\nserver.1=0.0.0.0"),
    ),
    ("any-address-other", FIX, replace_text("server.2=zk2", "server.2=0.0.0.0")),
    ("loopback", FIX, replace_text("server.1=zk1", "server.1=localhost")),
    ("ports-same", FIX, replace_text("zk2:2888:3888", "zk2:2888:2888")),
    ("port-twice", FIX, replace_text("zk2:2888:3888", "zk1:2999:3888")),
    ("client-port-taken", FIX, replace_text("clientPort=2181", "clientPort=3888")),
    ("server-line", FIX, replace_text("zk2:2888:3888", "zk2:2888")),
    ("role", FIX, replace_text("zk2:2888:3888", "zk2:2888:3888:king")),
    ("peer-type", CONSIDER, add("peerType=observer")),
    ("swapped", FIX, replace_text("zk2:2888:3888", "zk2:3888:2888")),
    ("list-lacks", FIX, drop_lines("server.3")),
    ("list-ports", FIX, replace_text("zk2:2888:3888", "zk2:2889:3888")),
    ("list-roles", FIX, replace_text("zk2:2888:3888", "zk2:2888:3888:observer")),
    ("list-hosts", CONSIDER, replace_text("zk2:", "zoo2:")),
    ("even", CONSIDER, add("server.4=zk4:2888:3888")),
    ("limits-differ", CONSIDER, replace_text("tickTime=2000", "tickTime=3000")),
    ("unresolved", CONSIDER, replace_text("zk2:", "nowhere:")),
]


def test_valid_ensemble_has_no_findings(tmp_path: Path):
    assert findings_for(ensemble(tmp_path, lambda lines: lines)) == []


@pytest.mark.parametrize(("key", "severity", "change"), CONFIG_MISTAKES)
def test_each_config_mistake_is_reported_with_its_severity(
    tmp_path: Path, key: str, severity: str, change: ConfigEdit
):
    findings = findings_for(ensemble(tmp_path, change))
    findings_of_key = [finding for finding in findings if finding.key == key]
    assert findings_of_key, f"only {[finding.key for finding in findings]}"
    assert {finding.severity for finding in findings_of_key} == {severity}
    if severity == CONSIDER and key != "unresolved":
        must_fix_keys = [finding.key for finding in findings if finding.severity == FIX]
        assert set(must_fix_keys) <= {"list-lacks"}, "advice is no error"


def test_finding_gives_the_file_and_line_number(tmp_path: Path):
    paths = ensemble(tmp_path, add("forceSync=no"))
    locations = [
        finding.where for finding in findings_for(paths) if finding.key == "no-fsync"
    ]
    assert locations == [f"{paths[0]}:{len(VALID_CONFIG) + 3}"]


@pytest.mark.parametrize(
    ("expected_text", "key"),
    [
        (None, "my-id-missing"),
        ("1 \n", "my-id-text"),
        ("one\n", "my-id-text"),
        ("7\n", "my-id-not-listed"),
        ("2\n", "my-id-twice"),
    ],
)
def test_a_wrong_myid_is_found(tmp_path: Path, expected_text: str | None, key: str):
    paths = ensemble(tmp_path, lambda lines: lines)
    place = tmp_path / "data1" / "myid"
    if expected_text is None:
        place.unlink()
    else:
        place.write_text(expected_text)
    assert key in [finding.key for finding in findings_for(paths)]


def test_servers_on_one_host_must_not_share_ports_or_directories(tmp_path: Path):
    paths = ensemble(tmp_path, lambda lines: lines)
    for path in paths:
        lines = path.read_text().replace("zk2:2888:3888", "zk1:2889:3889")
        lines = lines.replace("zk3:2888:3888", "zk1:2890:3890")
        path.write_text(lines.replace("data2", "data1"))
    keys = {f.key for f in findings_for(paths) if f.severity == FIX}
    expected = {
        "client-port-twice",
        "data-dir-twice",
        "my-id-twice",
    }
    assert keys == expected


def test_paths_from_another_machine_are_not_errors(tmp_path: Path):
    path = tmp_path / "zoo.cfg"
    path.write_text(
        "\n".join([*VALID_CONFIG, r"dataDir=D:\\zk\\data", "dataLogDir=E:/log"])
    )
    assert [f.key for f in findings_for([path])] == ["unread", "unread"]


def test_doctor_exits_with_1_when_something_must_be_fixed(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    paths = ensemble(tmp_path, add("electionAlg=1"))
    assert Console("en").render(report.doctor(paths)) == 1
    output = capsys.readouterr().out
    assert "✗ " in output
    assert "why the other algorithms were removed" in " ".join(output.split())
    with pytest.raises(LabError):
        Console("en").render(report.doctor([tmp_path / "none.cfg"]))


def test_every_finding_has_cause_and_repair():
    keys = {key.removeprefix("doctor.") for key in CATALOG if key.startswith("doctor.")}
    for key, severity, _ in CONFIG_MISTAKES:
        assert {key, f"{key}.why", f"{key}.repair"} <= keys, severity


def test_ports_held_by_a_running_lab_are_not_reported_as_conflicts(
    monkeypatch: pytest.MonkeyPatch,
):
    lab = plan(LabSpec(nodes=2), "mine", "process", Path("/labs/mine"))
    conditions = {1: UP, 2: DOWN}
    runtime = SimpleNamespace(process_state=lambda sid: NodeRun(conditions[sid]))
    monkeypatch.setattr(machine, "_labs", lambda: iter([lab]))
    monkeypatch.setattr(machine, "make_runtime", lambda _lab, _folder: runtime)
    monkeypatch.setattr(
        machine, "is_port_in_use", lambda port: port in (2181, 2888, 2182)
    )
    monkeypatch.setattr(machine, "describe_listener", lambda _port: "pid 7 (java)")
    own_finding, foreign_finding = machine._check_ports()
    assert (
        own_finding.key,
        own_finding.params["ports"],
        own_finding.params["lab"],
    ) == (
        "ports-own",
        "2181, 2888",
        "mine",
    )
    assert (foreign_finding.key, foreign_finding.params["port"]) == ("port-taken", 2182)


def test_machine_check_reports_python_and_disk_sync(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
):
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    findings = machine.examine()
    assert {"python"} <= {f.key for f in findings if f.severity == FINE}
    assert {"sync", "sync-slow"} & {f.key for f in findings}
    assert all(finding.what for finding in findings)


@pytest.mark.parametrize("value", ["hunter2 ", "\nhunter2"])
def test_no_finding_shows_a_password(tmp_path: Path, value: str) -> None:
    line = f"ssl.keyStore.password={value}"
    findings = repr(findings_for(ensemble(tmp_path, lambda lines: [*lines, line])))
    assert "***" in findings
    assert "hunter2" not in findings


def report_for(folder: Path, line: str) -> str:
    diagnosis = report.Diagnosis(
        findings_for(ensemble(folder, add(line))),
        unread=[],
        has_files=True,
        lacks_settings=False,
    )
    return str(diagnosis.document(Console("en")))


@pytest.mark.parametrize("line", [*RUN_TOGETHER_SECRET_LINES, *SECRET_LINES])
def test_no_finding_shows_a_secret(line: str, tmp_path: Path) -> None:
    assert SECRET not in report_for(tmp_path, line)


def test_doctor_report_states_that_it_checks_for_apache_zookeeper(
    tmp_path: Path,
) -> None:
    output = report_for(tmp_path, "java.security.auth.login.config=/jaas.conf")
    assert "checked for Apache ZooKeeper" in output
    assert "this lab's own node obeys it" in output


def test_an_empty_myid_is_called_empty(tmp_path: Path) -> None:
    paths = ensemble(tmp_path, add())
    (tmp_path / "data1/myid").write_text("")
    (finding,) = [it for it in findings_for(paths) if it.key == "my-id-text"]
    assert "holds an empty value" in Console("en").text(finding.what)


@pytest.mark.system
@pytest.mark.parametrize("comment", ["  # why", "\t#why", " // why"])
def test_a_comment_after_any_keys_value_is_reported(
    comment: str, tmp_path: Path
) -> None:
    paths = ensemble(tmp_path, add())
    valid = paths[0].read_text().splitlines()
    missed = []
    for key in [*KEYS, "server.2"]:
        others = [line for line in valid if not line.startswith(f"{key}=")]
        line = next((line for line in valid if line not in others), f"{key}=1")
        paths[0].write_text("\n".join([line + comment, *others, ""]))
        found = {f.key for f in findings_for(paths) if f.where.endswith("zoo1.cfg:1")}
        if not found & {"comment", "not-a-number", "not-a-flag", "ignored"}:
            missed.append(key)
    assert missed == []


def test_a_hash_inside_a_value_is_no_comment(tmp_path: Path) -> None:
    paths = ensemble(
        tmp_path, add("ssl.keyStore.password=a#b", "oraclePath=//host/a#1")
    )
    assert "comment" not in {finding.key for finding in findings_for(paths)}


@pytest.mark.parametrize(
    ("lists", "reconfig", "is_safe"),
    [
        (["123", "123", "123", "1234"], "true", True),
        (["1234", "234", "234", "234"], "true", True),
        (["123", "123", "123", "1234", "1235"], "true", True),
        (["123", "123", "123", "1234"], "false", False),
        (["123", "123", "123", "12345", "12345"], "true", False),
        (["1", "2"], "true", False),
    ],
)
def test_joiner_may_list_the_members_and_itself(tmp_path, lists, reconfig, is_safe):
    paths = []
    for sid, members in enumerate(lists, 1):
        data = tmp_path / f"d{sid}"
        data.mkdir()
        (data / "myid").write_text(str(sid))
        lines = [f"dataDir={data}", f"reconfigEnabled={reconfig}"]
        lines += [f"server.{n}=127.0.0.1:288{n}:388{n};218{n}" for n in members]
        paths.append(tmp_path / f"zoo{sid}.cfg")
        paths[-1].write_text("\n".join(lines))
    keys = {finding.key for finding in findings_for(paths)}
    assert ("list-lacks" not in keys) == is_safe
