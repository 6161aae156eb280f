"""A failed `up` removes what it created, and keeps what existed before."""

from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.topology import LabSpec
from labctl.core.files.home import lab_folder
from labctl.core.operations import up
from tools.harness.ensemble import free_ports


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A lab's folder, set up so that starting any server fails."""

    def fail(*_: object, **__: object) -> None:
        raise LabError(Text("disk.full"), None, ENVIRONMENT)

    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    monkeypatch.setattr(up, "start_nodes", fail)
    return lab_folder("default")


def fail_to_start() -> None:
    spec = LabSpec(3, 0, "process", free_ports().client)
    with pytest.raises(LabError):
        up.up("default", spec, Console("en"), together=False, sure=True)


def test_failed_up_removes_a_newly_created_lab(folder: Path) -> None:
    fail_to_start()
    assert not folder.exists()


def test_failed_up_keeps_existing_data_even_if_lab_json_is_missing(
    folder: Path,
) -> None:
    snapshot = folder / "n1/data/version-2/snapshot.0"
    snapshot.parent.mkdir(parents=True)
    snapshot.write_bytes(b"all that was written")
    fail_to_start()
    assert snapshot.read_bytes() == b"all that was written"


def test_rollback_names_the_folder_with_what_it_saved(folder, capsys):
    fail_to_start()
    (saved,) = folder.parents[1].glob("failed/*")
    assert f"The logs are in {saved}" in capsys.readouterr().out
    assert (saved / "n1/zoo.cfg").read_text()
