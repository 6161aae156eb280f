"""An unreadable lab or recording is reported, and the others are still listed."""

import json
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.console.json_console import JsonConsole
from labctl.cli.reports.labs import list_labs
from labctl.cli.reports.runs import RunList
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.topology import LabSpec, plan, save
from labctl.core.events.lab_events import LabOpened
from labctl.core.lab.runs import summaries, write
from node.events.events import SCHEMA_VERSION, Record


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Two labs and two recordings, one of each damaged."""
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    for name in ("broken", "whole"):
        folder = tmp_path / "labs" / name
        save(plan(LabSpec(), name, "process", folder), folder)
    (tmp_path / "labs" / "broken" / "lab.json").write_text("{")
    runs = tmp_path / "runs"
    runs.mkdir()
    open_event = LabOpened((1, 2, 3), (), "process")
    record = Record("0.a.1", "x", 0, "a", 1, 5.0, (), "", open_event)
    write(runs / "20260101-000000-whole.jsonl.gz", (record,))
    (runs / "20260102-000000-broken.jsonl.gz").write_text("no gzip")
    newer_version_line = json.dumps({"v": SCHEMA_VERSION + 1, "event": "LabOpened"})
    (runs / "20260103-000000-newer.jsonl").write_text(newer_version_line + "\n")
    return tmp_path


def test_ls_reports_an_unreadable_lab_and_lists_the_others(
    home: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    Console("en").render(list_labs(Console("en"), include_orphans=False))
    output = capsys.readouterr().out
    assert "whole" in output
    assert f"lab broken: {home}/labs/broken/lab.json cannot be read" in output
    console = JsonConsole("en")
    console.render(list_labs(console, include_orphans=False))
    document = json.loads(capsys.readouterr().out)
    assert [lab["lab"] for lab in document["labs"]] == ["whole"]
    assert [lab["lab"] for lab in document["unread"]] == ["broken"]


@pytest.mark.usefixtures("home")
def test_runs_reports_unreadable_recordings_and_lists_the_others(
    capsys: pytest.CaptureFixture[str],
) -> None:
    Console("en").render(RunList(*summaries(Console("en"))))
    output = capsys.readouterr().out
    assert "20260101-000000-whole" in output
    assert "not read 20260102-000000-broken: cannot read" in output
    assert f"format {SCHEMA_VERSION + 1}" in output
    console = JsonConsole("en")
    console.render(RunList(*summaries(console)))
    document = json.loads(capsys.readouterr().out)
    assert [run["id"] for run in document["runs"]] == ["20260101-000000-whole"]
    assert len(document["unread"]) == 3


def test_fault_ledger_of_the_first_release_is_read(tmp_path: Path) -> None:
    link_fault = {"id": "f1>3", "to": 3, "action": "cut"}
    body = {"id": "f2", "action": "full"}
    node_commands = {"1": {"gates": [link_fault], "ills": [body]}}
    fault = {"id": "f1", "kind": "cut", "detail": "", "until_ms": 0.0}
    fault |= {"orders": node_commands, "frozen": [2]}
    document = {"v": 1, "number": 1, "faults": [fault]}
    (tmp_path / "faults.json").write_text(json.dumps(document))
    (entry,) = Ledger(tmp_path).active()
    assert entry.paused == (2,)
    assert entry.commands == {1: {"link-faults": [link_fault], "node-faults": [body]}}
    assert Ledger(tmp_path).unapplied() == []
