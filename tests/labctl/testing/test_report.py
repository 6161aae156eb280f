"""The report of a failed test: the diagnosis first, then one short timeline."""

import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.api.account import Account, Row
from labctl.testing.report import Failure, LabRun
from tests.labctl.web.pictures.exported import page_named_in
from tests.support.messages import says

USER_TESTS = """
from kazoo.client import KazooClient

def test_servers(zookeeper_lab):
    print("my own line")
    zookeeper_lab.kill(1)
    zookeeper_lab.route().cut()
    assert zookeeper_lab.leader == 0, "nobody may lead"

def test_create(zookeeper_lab):
    client = KazooClient(zookeeper_lab.connection)
    client.start(60)
    try:
        client.create("/a")
    finally:
        client.stop()
"""
# Sends each report the way of pytest-xdist, which takes only plain values.
CONFTEST = """
import json, pytest

@pytest.hookimpl(tryfirst=True)
def pytest_runtest_logreport(report):
    sent = json.loads(json.dumps(report._to_json()))
    report.longrepr = pytest.TestReport._from_json(sent).longrepr
"""


def report_of(rows: list[Row], harms: list[str]) -> list[str]:
    run = LabRun(Account(rows, harms, []), Path("run.html"))
    return Failure("B must lead", "", [run], "test.py:3").render("en").splitlines()


def test_report_begins_with_the_rule_and_the_harm() -> None:
    rows = [Row(1000, "A", "killed", is_fault=True), Row(2500, "B@n1", "waits", False)]
    assert report_of(rows, ["B waits behind /a"]) == [
        "B must lead",
        "The lab saw: B waits behind /a",
        "",
        "ZooKeeper timeline:",
        "  t+0.000   A     killed",
        "  t+1.500   B@n1  waits",
        "the page of this run: run.html",
        "",
        "test.py:3",
    ]


def test_long_timeline_keeps_an_early_fault_and_the_end() -> None:
    rows = [Row(n, "AB"[n == 5], f"row {n}", is_fault=n == 5) for n in range(500)]
    lines = report_of(rows, [])
    assert len(lines) < 30
    assert lines[3:7] == [
        "  … lines left out: 5",
        "  t+0.005   B  row 5",
        "  … lines left out: 477",
        "  t+0.483   A  row 483",
    ]
    assert "  t+0.499   A  row 499" in lines


@pytest.mark.e2e
def test_terminal_and_junit_file_have_the_same_short_report(tmp_path: Path) -> None:
    (tmp_path / "test_own.py").write_text(USER_TESTS)
    (tmp_path / "conftest.py").write_text(CONFTEST)
    command = [sys.executable, "-m", "pytest", "--zk-lose-replies", "--junitxml=r.xml"]
    output = subprocess.run(
        command, cwd=tmp_path, capture_output=True, encoding="utf-8", check=False
    ).stdout
    failures = ET.parse(tmp_path / "r.xml").iter("failure")
    servers, create = (failure.text or "" for failure in failures)
    for report in (servers, create):
        assert report in output
        assert report.count("ZooKeeper timeline") == 1
        assert report.count("\n") < 25

    assert servers.startswith("nobody may lead\nassert ")
    assert "t+0.000   n1  ✕ killed" in servers
    assert says(servers, "testing.route.cut")
    assert output.count("✕ killed") == 1
    assert "-\nmy own line\n_" in output
    assert output.count("Captured stdout") == 1

    assert "test_create - kazoo.exceptions.ConnectionLoss" in output
    rule, trigger, *_ = create.splitlines()
    assert rule == "kazoo.exceptions.ConnectionLoss"
    assert says(trigger, "testing.lost-reply", number=1, writes=1)
    page = page_named_in(create)
    assert says(page["title"][0], "page.title.failed", name="test_create")
    assert page["failure"].startswith(f"{rule}\n{trigger}")
    assert create.endswith('in test_create\n    client.create("/a")')


def test_timeline_keeps_what_a_client_did_after_its_fault() -> None:
    rows = [Row(0, "A@n1", "reply lost", True), Row(0, "B", "other", False)]
    rows += [Row(0, "A", "tries again", False), *[Row(0, "B", "later", False)] * 30]
    report = "\n".join(report_of(rows, []))
    assert "tries again" in report
    assert "other" not in report
