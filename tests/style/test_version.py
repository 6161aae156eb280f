"""Every copy of the version number matches `node/__init__.py`."""

import re
import tomllib
from pathlib import Path

import pytest

import labctl
from labctl.base.errors import BUG
from labctl.core.execution.execute import as_lab_error
from node import VERSION

ROOT = Path(__file__).resolve().parents[2]


def test_version_is_consistent_across_files() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    assert project["project"].get("version", VERSION) == VERSION
    assert labctl.__version__ == VERSION
    assert f"ARG VERSION={VERSION}\n" in (ROOT / "Dockerfile").read_text("utf-8")
    pages = "".join(path.read_text("utf-8") for path in ROOT.glob("docs/*/*.md"))
    assert set(re.findall(r"quorumlab/node:(\d[\w.]*\w)", pages)) == {VERSION}


def test_crash_report_starts_with_the_version(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    assert as_lab_error(ValueError("odd")).code == BUG
    report = (tmp_path / "crash.txt").read_text(encoding="utf-8")
    assert report.startswith(f"labctl {VERSION}, Python 3.")
    assert "ValueError: odd" in report
