"""The image's entry point, run without a container: files, health and commands."""

import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest

from node.config.config import load_config
from node.image import __main__ as image
from node.image import quick_health
from node.image.health import ALIVE, SERVING, SILENT, health
from node.image.members import ImageError
from node.members.quorum import read_ensemble
from node.shell.config_files import ConfigFiles

IMAGE_COMMAND = [sys.executable, "-m", "node.image"]
TWO_SERVERS = "server.1=a:2888:3888;2181 server.2=b:2888:3888;2181"


def variables(folder: Path, **kwargs: str) -> dict[str, str]:
    return {
        "ZOO_CONF_DIR": str(folder / "conf"),
        "ZOO_DATA_DIR": str(folder / "data"),
        "ZOO_DATA_LOG_DIR": str(folder / "log"),
        **kwargs,
    }


def run(*words: str, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [*IMAGE_COMMAND, *words],
        env={**os.environ, **environment},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    for name in ("conf", "data", "log"):
        (tmp_path / name).mkdir()
    return tmp_path


def test_zoo_cfg_is_regenerated_from_the_variables_on_each_start(folder: Path) -> None:
    env = variables(folder, ZOO_SERVERS=TWO_SERVERS, ZOO_MY_ID="2")
    config = image.prepare(env, "host")
    first = config.read_text()
    assert config == folder / "conf" / "zoo.cfg"
    assert (folder / "data" / "myid").read_text() == "2\n"
    assert image.prepare(env, "host").read_text() == first
    assert "tickTime=9" in image.prepare({**env, "ZOO_TICK_TIME": "9"}, "").read_text()


def test_mounted_zoo_cfg_overrides_variables_with_a_warning(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    mounted = folder / "conf" / "zoo.cfg"
    mounted.write_text("clientPort=4\n")
    env = variables(folder, ZOO_MY_ID="3", ZOO_TICK_TIME="9")
    assert image.prepare(env, "") == mounted
    assert mounted.read_text() == "clientPort=4\n"
    assert (folder / "data" / "myid").read_text() == "3\n", "as the official image"
    output = capsys.readouterr().err
    assert "it counts, not ZOO_DATA_LOG_DIR, ZOO_TICK_TIME" in output


def test_zoo_cfg_falls_back_to_the_data_dir_if_conf_is_unwritable(
    folder: Path,
) -> None:
    env = variables(folder) | {"ZOO_CONF_DIR": str(folder / "missing")}
    config_path = image.prepare(env, "")
    assert config_path == folder / "data" / "zoo.cfg"
    assert image.config_path(env) == config_path, "the health check finds it"


# --- what a reconfig left -------------------------------------------------------------


def save_membership(config: Path, *lines: str, version: int = 0x100000005) -> None:
    """Save a new membership, as the server does after a reconfig."""
    members = read_ensemble("\n".join([*lines, f"version={version:x}"]))
    ConfigFiles(load_config(str(config))).save(members, members)


THREE_SERVERS = f"{TWO_SERVERS} server.3=c:2888:3888;2181"


def test_restart_keeps_reconfigured_members_and_applies_other_variables(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    env = variables(folder, ZOO_MY_ID="1", ZOO_SERVERS=TWO_SERVERS)
    env["ZOO_CFG_EXTRA"] = "reconfigEnabled=true"
    config = image.prepare(env, "")
    assert config.parent == folder / "data", "it outlives the container"
    save_membership(config, *THREE_SERVERS.split())
    capsys.readouterr()

    for _ in range(2):
        reloaded_config = load_config(
            str(image.prepare({**env, "ZOO_TICK_TIME": "900"}, ""))
        )
        assert reloaded_config.voters == {1, 2, 3}
        assert reloaded_config.version == 0x100000005
        assert reloaded_config.tick_ms == 900
        output = capsys.readouterr().err
        assert "changed the members to 1, 2, 3: they count" in output
        assert "not those of ZOO_SERVERS, 1, 2" in output

    image.prepare({**env, "ZOO_SERVERS": THREE_SERVERS}, "")
    assert "changed the members" not in capsys.readouterr().err


def test_zoo_servers_changes_apply_until_the_first_reconfig(folder: Path) -> None:
    env = variables(folder, ZOO_MY_ID="1", ZOO_SERVERS=TWO_SERVERS)
    env["ZOO_CFG_EXTRA"] = "reconfigEnabled=true"
    config = image.prepare(env, "")
    save_membership(
        config, *TWO_SERVERS.split(), version=0x100000000
    )  # at the first election
    config_path = image.prepare({**env, "ZOO_SERVERS": THREE_SERVERS}, "")
    assert load_config(str(config_path)).voters == {1, 2, 3}


def test_removed_member_restarts_as_an_observer(
    folder: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Two removed servers must not elect a leader from their old member list."""
    env = variables(folder, ZOO_MY_ID="3", ZOO_SERVERS=THREE_SERVERS)
    env["ZOO_CFG_EXTRA"] = "reconfigEnabled=true"
    save_membership(image.prepare(env, ""), *TWO_SERVERS.split())
    for _ in range(2):
        reloaded_config = load_config(str(image.prepare(env, "")))
        assert reloaded_config.voters == {1, 2}
        assert reloaded_config.observers == {3}
        assert reloaded_config.version == 0x100000004  # so it adopts no older list
        assert "server.3 is none of them" in capsys.readouterr().err


def test_swarm_task_of_a_lab_keeps_its_members_on_the_volume(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(image, "in_swarm", lambda: True)
    env = variables(folder, ZOO_MY_ID="1", QUORUMLAB_BOOT="task")
    lines = f"initLimit=5 syncLimit=2 reconfigEnabled=true {TWO_SERVERS}".split()
    mounted = folder / "conf" / "zoo.cfg"
    mounted.write_text("\n".join([*lines, f"dataDir={folder}/data", ""]))
    config = image.prepare(env, "")
    assert config.parent == folder / "data"
    save_membership(config, *THREE_SERVERS.split())
    assert load_config(str(image.prepare(env, ""))).voters == {1, 2, 3}


def test_unreadable_dynamic_config_is_an_error(folder: Path) -> None:
    env = variables(folder, ZOO_MY_ID="1", ZOO_SERVERS=TWO_SERVERS)
    (folder / "conf" / "zoo.cfg.dynamic.100000005").write_text("what?\n")
    with pytest.raises(ImageError, match="that a reconfig left, cannot be read"):
        image.prepare(env, "")


@pytest.mark.parametrize("mounted", [False, True])
def test_empty_data_dir_is_reported_at_startup(
    folder: Path, capsys: pytest.CaptureFixture[str], mounted: bool
) -> None:
    if mounted:
        text = f"clientPort=4\ndataDir={folder}/data\n"
        (folder / "conf" / "zoo.cfg").write_text(text)
    env = variables(folder, ZOO_MY_ID="1")
    image.prepare(env, "")
    assert f"{folder}/data has no data" in capsys.readouterr().err
    (folder / "data" / "version-2").mkdir()
    (folder / "data" / "version-2" / "snapshot.0").write_text("")
    image.prepare(env, "")
    assert "has no data" not in capsys.readouterr().err


def test_secret_can_be_read_from_a_file(tmp_path: Path) -> None:
    (tmp_path / "secret").write_text("hush\n")
    name = "ZOO_TLS_CLIENT_KEYSTORE_PASSWORD"
    variables = image.resolve_file_variables(
        {"ZOO_SERVER_ID": "1", f"{name}_FILE": f"{tmp_path}/secret"}
    )
    assert variables == {"ZOO_SERVER_ID": "1", name: "hush"}


def test_invalid_variables_exit_with_a_one_line_error(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(image, "_drop_root", lambda *_: None)  # we may be root here
    monkeypatch.setattr(sys, "argv", ["image"])
    for name, value in variables(folder, ZOO_SERVERS=TWO_SERVERS).items():
        monkeypatch.setenv(name, value)
    with pytest.raises(SystemExit) as raised:
        image.main()
    output = capsys.readouterr().err
    assert raised.value.code == image.EXIT_CONFIG
    assert output.startswith("quorumlab: ZOO_SERVERS names an ensemble")
    assert output.count("\n") == 1


def test_container_command_is_run_as_in_the_official_image() -> None:
    assert run("echo", "hello").stdout == "hello\n"
    process = run("zkCli.sh")
    assert (process.returncode, process.stderr) == (
        image.EXIT_CONFIG,
        "quorumlab: zkCli.sh is not in this image\n",
    )


def test_uncreatable_data_dir_raises_an_error(folder: Path) -> None:
    (folder / "file").write_text("")
    env = variables(folder, ZOO_MY_ID="1") | {"ZOO_DATA_DIR": f"{folder}/file/data"}
    with pytest.raises((ImageError, OSError)):
        image.prepare(env, "")


# --- health -------------------------------------------------------------------------


@pytest.fixture
def fake_server(tmp_path: Path) -> Iterator[Callable[[str], str]]:
    """Serve one fixed response on a port, and return a zoo.cfg that points to it."""
    with socket.create_server(("127.0.0.1", 0)) as server:

        def serve(answer: str) -> str:
            def serve_forever() -> None:
                with suppress(OSError):  # until the port is closed
                    while True:
                        link, _ = server.accept()
                        with link:
                            link.recv(4)
                            link.sendall(answer.encode())

            threading.Thread(target=serve_forever, daemon=True).start()
            config = tmp_path / "zoo.cfg"
            port = server.getsockname()[1]
            config.write_text(
                f"dataDir={tmp_path}\nclientPort={port}\n{admin_disabled_line}"
            )
            return str(config)

        admin_disabled_line = "admin.enableServer=false\n"
        yield serve


@pytest.mark.parametrize(
    ("answer", "state"),
    [
        ("Zookeeper version: x\nMode: follower\nNode count: 5\n", SERVING),
        ("This ZooKeeper instance is not currently serving requests\n", ALIVE),
        ("srvr is not executed because it is not in the whitelist.\n", SERVING),
    ],
)
def test_health_distinguishes_serving_from_merely_alive(
    fake_server: Callable[[str], str], answer: str, state: str
) -> None:
    assert health(fake_server(answer))[0] == state


@pytest.mark.system
@pytest.mark.parametrize("words", [[], ["alive"]])
@pytest.mark.parametrize("answer", ["x\nMode: leader\ny\n", "not currently serving\n"])
def test_quick_health_check_agrees_with_the_full_health_check(
    fake_server: Callable[[str], str], answer: str, words: list[str]
) -> None:
    folder = str(Path(fake_server(answer)).parent)
    quick_command = [sys.executable, "-S", "-E", quick_health.__file__, *words]
    environment = {**os.environ, "ZOO_CONF_DIR": folder}
    process = subprocess.run(
        quick_command, env=environment, capture_output=True, text=True, check=False
    )
    slow = run("health", *words, ZOO_CONF_DIR=folder)
    assert (process.returncode, process.stdout) == (slow.returncode, slow.stdout)


def test_health_check_works_before_the_server_is_a_member(
    fake_server: Callable[[str], str],
) -> None:
    config = Path(fake_server("Zookeeper version: x\nMode: follower\n"))
    members = config.with_name("zoo.cfg.dynamic.100000000")
    members.write_text(TWO_SERVERS.replace(" ", "\n"))
    (config.parent / "myid").write_text("3\n")
    text = config.read_text()
    extra_lines = f"initLimit=5\nsyncLimit=2\ndynamicConfigFile={members}\n"
    config.write_text(text + extra_lines)
    assert health(str(config)) == (SERVING, "serves as follower")


def test_health_fails_without_a_listener_or_a_zoo_cfg(tmp_path: Path) -> None:
    config = tmp_path / "zoo.cfg"
    config.write_text(f"dataDir={tmp_path}\nclientPort=1\n")
    assert health(str(config))[0] == SILENT
    assert health(str(tmp_path / "missing.cfg"))[0] == SILENT


def test_health_names_the_line_of_a_malformed_zoo_cfg(tmp_path: Path) -> None:
    config = tmp_path / "zoo.cfg"
    config.write_text("clientPort=1\ndataDir=C:\\users\n")
    assert health(str(config)) == (SILENT, f"{config}:2: Malformed \\uxxxx encoding.")


@pytest.mark.parametrize(("words", "code"), [([], 1), (["alive"], 0)])
def test_without_a_quorum_the_alive_check_passes_and_the_default_check_fails(
    fake_server: Callable[[str], str], words: list[str], code: int
) -> None:
    config = fake_server("This ZooKeeper instance is not currently serving requests\n")
    process = run("health", *words, ZOO_CONF_DIR=str(Path(config).parent))
    assert (process.returncode, process.stdout) == (
        code,
        "alive, serves nobody: no quorum\n",
    )


@pytest.mark.parametrize("is_mounted", [False, True])
@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("QUORUMLAB_LABS", "QUORUMLAB_LAB"),
        ("QUORUM_LAB", "QUORUMLAB_LAB"),
        ("quorumlab_token", "QUORUMLAB_TOKEN"),
        ("QUORUMLAB_LAB", ""),
        ("QUORUMLAB_LOOP", ""),
        ("QUORUMLAB_SERVICE_HOST", ""),
    ],
)
def test_a_misspelt_lab_variable_gets_a_warning(
    folder: Path,
    capsys: pytest.CaptureFixture[str],
    name: str,
    meant: str,
    *,
    is_mounted: bool,
) -> None:
    if is_mounted:
        (folder / "conf" / "zoo.cfg").write_text("clientPort=4\n")
    image.prepare(variables(folder) | {name: "x"}, "")
    warnings = [line for line in capsys.readouterr().err.splitlines() if name in line]
    expected = (
        f"quorumlab: {name} is not a variable of this image; did you mean {meant}?"
    )
    assert warnings == ([expected] if meant else [])
