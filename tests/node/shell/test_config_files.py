"""Dynamic configuration files are written as ZooKeeper writes them."""

import os
from errno import EBUSY
from pathlib import Path

import pytest

from node.config.config import load_config
from node.members.quorum import read_ensemble
from node.settings import membership
from node.shell.config_files import ConfigFiles

CONFIG_TEMPLATE = """# ours
tickTime=2000
initLimit=10
syncLimit=5
dataDir={data}
clientPort=2181
reconfigEnabled=true
server.1=a:2888:3888
server.2=b:2888:3888
server.3=c:2888:3888
"""
FOURTH_SERVER = "server.4=d:2888:3888:participant;0.0.0.0:2181"


def test_a_configuration_survives_a_restart(tmp_path: Path) -> None:
    path = tmp_path / "zoo.cfg"
    path.write_text(CONFIG_TEMPLATE.format(data=tmp_path))
    (tmp_path / "myid").write_text("1\n")
    files = ConfigFiles(load_config(str(path)))
    first = membership(load_config(str(path))).committed
    assert first.version == 0
    assert first.quorum.voters == {1, 2, 3}

    versioned = first.with_version(0x100000000)
    files.save(versioned, versioned)
    assert (tmp_path / "zoo.cfg.bak").read_text() == CONFIG_TEMPLATE.format(
        data=tmp_path
    )
    text = path.read_text()
    assert text.startswith("# ours\n")
    assert "server." not in text.replace(str(tmp_path), "")
    assert "clientPort=2181" in text  # the line of server 1 has none
    members = tmp_path / "zoo.cfg.dynamic.100000000"
    assert members.read_text() == versioned.config.rpartition("\n")[0]

    four_servers = read_ensemble(
        f"{members.read_text()}\n{FOURTH_SERVER}\nversion=100000005"
    )
    files.save(versioned, four_servers)
    loaded = membership(load_config(str(path)))
    assert loaded.reconfig_pending
    assert loaded.committed.version == 0x100000000
    assert loaded.last_seen.config == four_servers.config

    files.save(four_servers, four_servers)
    loaded = membership(load_config(str(path)))
    assert (loaded.committed.config, loaded.reconfig_pending) == (
        four_servers.config,
        False,
    )
    names = {p.name for p in tmp_path.iterdir()}
    assert names == {
        "myid",
        "zoo.cfg",
        "zoo.cfg.bak",
        "zoo.cfg.dynamic.100000000",
        "zoo.cfg.dynamic.100000005",
    }


def write_server_files(folder: Path) -> Path:
    """Write the files of server 1; return its zoo.cfg."""
    path = folder / "zoo.cfg"
    path.write_text(CONFIG_TEMPLATE.format(data=folder))
    (folder / "myid").write_text("1\n")
    return path


def test_server_started_with_a_relative_path_restarts_from_any_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_server_files(tmp_path)
    monkeypatch.chdir(tmp_path)
    config = load_config("zoo.cfg")
    versioned = membership(config).committed.with_version(0x100000000)
    ConfigFiles(config).save(versioned, versioned)
    monkeypatch.chdir("/")
    reloaded_config = load_config(os.path.relpath(tmp_path / "zoo.cfg"))
    assert membership(reloaded_config).committed.config == versioned.config


def test_failed_save_leaves_no_temporary_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    config = load_config(str(write_server_files(tmp_path)))
    files = ConfigFiles(config)
    rename = files.disk.rename

    def on_rename(old: str, new: str) -> None:
        if new == "zoo.cfg":
            raise OSError(EBUSY, "Device or resource busy")
        rename(old, new)

    monkeypatch.setattr(files.disk, "rename", on_rename)
    versioned = membership(config).committed.with_version(0x100000000)
    with pytest.raises(OSError, match="busy"):
        files.save(versioned, versioned)
    assert not list(tmp_path.glob("*.tmp"))


def test_reconfig_is_remembered_when_zoo_cfg_cannot_be_replaced(tmp_path: Path) -> None:
    """zoo.cfg cannot be replaced when it is bind-mounted as a single file."""
    path = write_server_files(tmp_path)
    (tmp_path / "zoo.cfg.tmp").mkdir()
    config = load_config(str(path))
    files = ConfigFiles(config)
    versioned = membership(config).committed.with_version(0x100000000)
    with pytest.raises(OSError, match="directory"):
        files.save(versioned, versioned)
    assert not membership(load_config(str(path))).reconfig_pending, (
        "nobody asked for one"
    )

    four_servers = read_ensemble(
        f"{versioned.config.rpartition(chr(10))[0]}\n{FOURTH_SERVER}\nversion=105"
    )
    with pytest.raises(OSError, match="directory"):
        files.save(four_servers, four_servers)
    members = membership(load_config(str(path)))
    assert members.committed.quorum.voters == {1, 2, 3}
    assert members.last_seen.config == four_servers.config, "both majorities must agree"
