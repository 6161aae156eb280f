"""Where the state folder is, if LABCTL_HOME does not say."""

import pytest

from labctl.system.home import home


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
