"""A running server locks its data directories."""

import errno
import fcntl
import os
import subprocess
import sys
from contextlib import suppress
from pathlib import Path
from unittest.mock import Mock

import pytest

from labctl.diagnosis.doctor.data_folder import check_data_folder
from node.config.config import Config, load_config
from node.settings import config_warnings
from node.shell.data_folders import (
    LOG_LOCATION_FILE,
    FolderError,
    expects_data,
    locked_data_folders,
)
from node.system.folder_lock import LOCK_FILE


def config(folder: Path, *lines: str) -> Config:
    path = folder / "zoo.cfg"
    path.write_text("\n".join((f"dataDir={folder}/data", *lines)) + "\n")
    return load_config(str(path))


def test_locked_data_dir_error_names_the_owning_process(tmp_path: Path) -> None:
    first = config(tmp_path)
    with locked_data_folders(first) as warnings:
        assert warnings == ()
        with pytest.raises(FolderError) as raised, locked_data_folders(first):
            pass
    text = f"{tmp_path}/zoo.cfg:1: {tmp_path}/data/version-2: a server runs there"
    assert str(raised.value).startswith(f"{text} already: process {os.getpid()} on ")


def test_two_servers_cannot_share_a_data_log_dir(tmp_path: Path) -> None:
    first_config = config(tmp_path, f"dataLogDir={tmp_path}/log")
    (tmp_path / "other").mkdir()
    other = config(tmp_path / "other", f"dataLogDir={tmp_path}/log")
    raises_in_use = pytest.raises(
        FolderError, match=r"zoo.cfg:2: .*/log/version-2: a server"
    )
    with locked_data_folders(first_config), raises_in_use, locked_data_folders(other):
        pass
    with locked_data_folders(other):
        pass


@pytest.mark.parametrize("log", ["data", "data/", "data/../data", "link"])
def test_data_and_log_dirs_may_be_aliases_of_one_directory(
    tmp_path: Path, log: str
) -> None:
    (tmp_path / "link").symlink_to(tmp_path / "data")
    with locked_data_folders(config(tmp_path)):
        pass
    (tmp_path / "data/version-2/log.1").touch()
    with locked_data_folders(
        config(tmp_path, f"dataLogDir={tmp_path}/{log}")
    ) as warnings:
        assert warnings == ()


def test_a_killed_server_leaves_no_lock(tmp_path: Path) -> None:
    settings = config(tmp_path)
    program = (
        "import os, sys\n"
        "from node.config.config import load_config\n"
        "from node.shell.data_folders import locked_data_folders\n"
        "with locked_data_folders(load_config(sys.argv[1])): os.kill(os.getpid(), 9)\n"
    )
    process = subprocess.run(
        [sys.executable, "-c", program, settings.path], check=False
    )
    assert process.returncode == -9
    with locked_data_folders(settings):
        assert str(os.getpid()) in (tmp_path / "data/version-2" / LOCK_FILE).read_text()


def test_unsupported_file_locking_produces_a_warning(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def raise_os_error(*_: object) -> None:
        raise OSError(errno.ENOLCK, "No locks available")

    monkeypatch.setattr(fcntl, "flock", raise_os_error)
    with locked_data_folders(config(tmp_path)) as (warning,):
        assert "cannot be locked: No locks available" in warning


def test_read_only_data_dir_error_names_the_setting(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def raise_os_error(path: Path, *_: object) -> int:
        raise OSError(errno.EROFS, "Read-only file system", str(path))

    monkeypatch.setattr(os, "open", raise_os_error)
    raises_error = pytest.raises(
        FolderError, match="cfg:1: dataDir: .*Read-only file system:"
    )
    with raises_error, locked_data_folders(config(tmp_path)):
        pass


def test_changing_data_log_dir_without_moving_the_logs_is_rejected(
    tmp_path: Path,
) -> None:
    split_config = config(tmp_path, f"dataLogDir={tmp_path}/log")
    with locked_data_folders(split_config):
        (tmp_path / "log/version-2/log.1").touch()
    for lines in ((), (f"dataLogDir={tmp_path}/new",)):
        raises_error = pytest.raises(
            FolderError, match=f": the log is in {tmp_path}/log/ver"
        )
        with raises_error, locked_data_folders(config(tmp_path, *lines)):
            pass
    with locked_data_folders(split_config):
        pass
    (tmp_path / "log").rename(tmp_path / "new")
    with locked_data_folders(config(tmp_path, f"dataLogDir={tmp_path}/new")):
        pass


def start(settings: Config) -> None:
    with locked_data_folders(settings) as warnings:
        assert warnings == ()


@pytest.mark.parametrize("now", ["log", "earlier", "new", "data"])
def test_server_without_its_log_refuses_until_told(tmp_path: Path, now: str) -> None:
    for name in ("earlier", "log"):
        start(config(tmp_path, f"dataLogDir={tmp_path}/{name}"))
    (tmp_path / "log/version-2/log.1").touch()
    (tmp_path / "log").rename(tmp_path / "unmounted")
    (tmp_path / "new/version-2").mkdir(parents=True)
    settings = config(tmp_path, f"dataLogDir={tmp_path}/{now}")
    for _ in range(2):  # a refusal changes nothing, so a restart policy gets no further
        with pytest.raises(FolderError) as raised:
            start(settings)
    assert f"cfg:2: the log was in {tmp_path}/log/version-2, and" in str(raised.value)
    Path(str(raised.value).rpartition(", delete ")[2]).unlink()
    start(settings)
    start(settings)


def test_member_without_its_log_starts_once_it_is_back(tmp_path: Path) -> None:
    member = member_config(tmp_path)
    start(member)
    (tmp_path / "log").rename(tmp_path / "unmounted")
    with pytest.raises(FolderError, match="If the other servers have a leader"):
        start(member)
    (tmp_path / "unmounted").rename(tmp_path / "log")
    start(member)


def test_server_that_has_no_log_yet_starts_wherever_it_is_moved(tmp_path: Path) -> None:
    """That is also its state after a SNAP, which deletes every log file."""
    for name in ("a", "b", "c"):
        folder = tmp_path / name
        for earlier in tmp_path.glob("[ab]"):
            earlier.rename(folder)
        folder.mkdir(exist_ok=True)
        start(config(folder, f"dataLogDir={folder}/log"))
        start(config(folder, f"dataLogDir={folder}/log"))


def test_log_folder_of_an_earlier_release_needs_no_record(tmp_path: Path) -> None:
    settings = config(tmp_path, f"dataLogDir={tmp_path}/log")
    start(settings)
    (tmp_path / "log/version-2" / LOG_LOCATION_FILE).unlink()
    start(settings)


@pytest.mark.parametrize("was_moved", [False, True])
@pytest.mark.parametrize("syncs_before", range(8))
def test_start_that_crashes_at_any_sync_can_be_repeated(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, syncs_before: int, was_moved: bool
) -> None:
    if was_moved:
        start(config(tmp_path, f"dataLogDir={tmp_path}/old"))
        (tmp_path / "old").rename(tmp_path / "log")
    settings = config(tmp_path, f"dataLogDir={tmp_path}/log")
    sync = Mock(side_effect=[*[None] * syncs_before, SystemExit])
    with monkeypatch.context() as patch, suppress(SystemExit):
        patch.setattr(os, "fsync", sync)
        patch.setattr(os, "fdatasync", sync, raising=False)
        start(settings)
    assert was_moved or sync.call_count == syncs_before + 1
    start(settings)


def test_moving_logs_into_the_data_dir_updates_the_recorded_location(
    tmp_path: Path,
) -> None:
    with locked_data_folders(config(tmp_path, f"dataLogDir={tmp_path}/log")):
        (tmp_path / "log/version-2/log.1").touch()
    (tmp_path / "log/version-2/log.1").rename(tmp_path / "data/version-2/log.1")
    with locked_data_folders(config(tmp_path)):
        pass
    (tmp_path / "data/version-2/log.1").unlink()
    with locked_data_folders(config(tmp_path, f"dataLogDir={tmp_path}/log")):
        pass


def test_locking_succeeds_on_a_full_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def raise_os_error(*_: object, **__: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "write", raise_os_error)
    monkeypatch.setattr(Path, "write_text", raise_os_error)
    path = tmp_path / "zoo.cfg"
    path.write_bytes(f"dataDir={tmp_path}/data\ndataLogDir={tmp_path}/log\n".encode())
    with locked_data_folders(load_config(str(path))) as warnings:
        assert warnings == ()


def test_doctor_can_inspect_a_locked_data_dir(tmp_path: Path) -> None:
    with locked_data_folders(config(tmp_path)):
        (tmp_path / "data/myid").write_text("1\n")
        (finding,) = check_data_folder(tmp_path / "data")
    assert finding.key == "data-good"


def test_missing_folders_are_created_unless_autocreate_is_off(tmp_path: Path) -> None:
    no_autocreate_config = config(tmp_path, "datadir.autocreate=false")
    with (
        pytest.raises(FolderError, match="Missing data directory"),
        locked_data_folders(no_autocreate_config),
    ):
        pass
    assert not (tmp_path / "data").exists()
    with locked_data_folders(config(tmp_path)):
        assert (tmp_path / "data" / "version-2").is_dir()


def member_config(folder: Path, *lines: str) -> Config:
    for name in ("data", "log"):
        (folder / name).mkdir()
    (folder / "data" / "myid").write_text("1")
    members = [f"server.{sid}=localhost:288{sid}:388{sid}" for sid in (1, 2, 3)]
    limits = ("initLimit=5", "syncLimit=2")
    return config(folder, f"dataLogDir={folder}/log", *limits, *members, *lines)


@pytest.mark.parametrize("folder", ["data", "log"])
def test_initialize_file_allows_one_start_without_data(
    tmp_path: Path, folder: str
) -> None:
    no_autocreate_config = member_config(tmp_path, "db.autocreate=false")
    (tmp_path / folder / "initialize").touch()
    assert not expects_data(no_autocreate_config)
    assert expects_data(no_autocreate_config)


@pytest.mark.parametrize("line", ["", "db.autocreate=true", "db.autocreate=maybe"])
def test_existing_data_is_not_required_by_default(tmp_path: Path, line: str) -> None:
    member = member_config(tmp_path, line)
    assert not expects_data(member)
    assert any("db.autocreate" in item for item in config_warnings(member)) == (
        "maybe" in line
    )


def test_a_standalone_server_may_start_without_data(tmp_path: Path) -> None:
    assert not expects_data(config(tmp_path, "db.autocreate=false"))
