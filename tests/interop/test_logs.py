"""`labctl read` explains the logs of a freshly run Java ensemble."""

from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import LANGUAGES
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files
from tests.interop.log_scenario import run_all_transitions

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.mark.full
def test_log_of_a_live_java_ensemble_is_explained(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    files = []
    for sid, log in run_all_transitions(tmp_path / "life").items():
        path = tmp_path / f"{sid}.log"
        path.write_text(log)
        files.append(str(path))
    log_entries = read_files(files)
    warnings = [entry for entry in log_entries if entry.line.level in ("INFO", "WARN")]
    known_entries = [entry for entry in warnings if entry.key]
    assert len(warnings) > 1000
    assert len(known_entries) / len(warnings) >= 0.95
    for entry in log_entries:
        if entry.is_transition:
            assert entry.why is not None, entry.line.raw
            assert entry.why.key != "logwhy.unsaid", entry.line.raw
        if entry.key and entry.line.level in ("WARN", "ERROR"):
            assert entry.verdict is not None, entry.line.raw
            assert entry.verdict.how.key != "read.look", entry.line.raw
    causes = {
        entry.why.key.removeprefix("logwhy.") for entry in log_entries if entry.why
    }
    assert causes >= {
        *("start", "higher-id", "joined", "observer"),  # first start, observer
        *("eof", "newer-zxid", "restart"),  # kill -9 of the leader
        *("silent", "no-quorum"),  # a pause; it wakes up without a quorum
        *("trunc", "snap"),
    }
    for lang in LANGUAGES:
        Console(lang).render(LogReport(log_entries, LineFilter()))
        words = capsys.readouterr().out
        assert "{" not in words
        assert words.count("LEADING") >= 4
