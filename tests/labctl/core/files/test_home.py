"""Where the state folder is, if LABCTL_HOME does not say."""

import sys

import pytest

from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.files.home import home


@pytest.mark.parametrize(
    ("platform", "variable", "default"),
    [
        ("linux", "XDG_STATE_HOME", ".local/state"),
        ("win32", "LOCALAPPDATA", "AppData/Local"),
    ],
)
def test_empty_variable_counts_as_unset(
    platform, variable, default, tmp_path, monkeypatch
):
    folder = tmp_path.resolve()
    with monkeypatch.context() as patch:
        patch.setattr("sys.platform", platform)
        patch.setattr("pathlib.Path.home", lambda: folder)
        patch.delenv("LABCTL_HOME", raising=False)
        patch.setenv(variable, "")
        assert home() == folder / default / "quorumlab"
        patch.setenv(variable, str(folder / "other"))
        assert home() == folder / "other" / "quorumlab"


@pytest.mark.skipif(sys.platform == "win32", reason="modes")
@pytest.mark.parametrize(
    ("variable", "mode_before", "mode"),
    [
        ("LABCTL_HOME", None, 0o700),
        ("LABCTL_HOME", 0o755, 0o755),  # a folder of the user's
        ("HOME", None, 0o700),
        ("HOME", 0o755, 0o700),  # as an earlier release made it
    ],
)
def test_state_folder_is_private(tmp_path, monkeypatch, variable, mode_before, mode):
    for name in ("LABCTL_HOME", "XDG_STATE_HOME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv(variable, str(tmp_path / "mine"))
    if mode_before:
        home().mkdir(parents=True)
        home().chmod(mode_before)
    assert run_command_line(["ex", "start", "first-quorum"], Caller()).code == 0
    assert home().stat().st_mode & 0o777 == mode
