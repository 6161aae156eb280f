"""Adopting existing zoo.cfg files with `up --config`."""

import re
import shutil
import socket
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import USAGE, LabError
from labctl.core.config.adopt import adopt
from labctl.core.config.adopted_files import (
    adopted_cfg,
    adoption_notes,
    write_adopted_node,
)
from labctl.core.config.config_files import write_node, zoo_cfg
from labctl.core.config.custom_settings import custom_settings
from labctl.core.config.topology import LabSpec, check_ports, plan
from labctl.core.execution.sandbox import Sandbox
from labctl.core.operations.up import up
from node.config.config import load_config
from tests.labctl.diagnosis import slips

CONF_DIR = Path(__file__).parents[4] / "conf"
# Simulated, so that it does not matter which ports are in use on this machine.
SAMPLES = LabSpec(config=str(CONF_DIR / "zoo_sample*.cfg"), runtime="sim")


def test_sample_config_files_produce_the_expected_ports_and_voters(
    tmp_path: Path,
) -> None:
    lab = adopt(SAMPLES, "default", tmp_path)
    assert lab.voters == (1, 2, 3)
    assert lab.connection == "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183"
    assert [node.admin for node in lab.nodes] == [8081, 8082, 8083]
    assert [Path(node.data_dir).parent.name for node in lab.nodes] == ["n1", "n2", "n3"]
    assert lab.sync_limit_s == 10.0


DYNAMIC_CONFIG = """tickTime=2000
initLimit=10
syncLimit=5
dataDir={data}
admin.enableServer=false
server.1=127.0.0.1:26888:26988;26181
server.2=127.0.0.1:26889:26989;0.0.0.0:26182
"""


def write_configs_with_client_ports(tmp_path: Path) -> str:
    """Write configs with client ports in the `server.N` lines; return their glob."""
    for sid in (1, 2):
        data_dir = tmp_path / f"d{sid}"
        data_dir.mkdir()
        (data_dir / "myid").write_text(f"{sid}\n")
        (tmp_path / f"zoo{sid}.cfg").write_text(DYNAMIC_CONFIG.format(data=data_dir))
    return str(tmp_path / "zoo*.cfg")


def test_tls_only_file_for_three_hosts_gets_own_ports_and_finds_its_key_store(
    tmp_path: Path,
) -> None:
    (tmp_path / "keys.pem").touch()
    lines = [
        *("tickTime=2000", "initLimit=5", "syncLimit=2", "dataDir=/data"),
        *("secureClientPort=2281", "ssl.keyStore.location=keys.pem"),
        "metricsProvider.className=PrometheusMetricsProvider",
        *(f"server.{sid}=zoo{sid}:2888:3888" for sid in (1, 2, 3)),
    ]
    (tmp_path / "zoo.cfg").write_text("\n".join(lines))
    lab = adopt(SAMPLES._replace(config=str(tmp_path / "zoo.cfg")), "x", tmp_path)
    for offset, node in enumerate(lab.nodes):
        folder = tmp_path / f"n{node.sid}"
        write_adopted_node(lab, node, folder)
        config = load_config(str(folder / "zoo.cfg"))
        assert config.metrics_port == 7000 + offset
        assert config.extra["secureClientPort"] == str(2281 + offset)
        assert config.extra["ssl.keyStore.location"] == str(tmp_path / "keys.pem")
    (note,) = (note for note in adoption_notes(lab) if note.key == "plan.tls-only")
    assert note.params["addresses"] == "127.0.0.1:2281,127.0.0.1:2282,127.0.0.1:2283"
    assert lab.connection == ""


def test_client_port_is_read_from_the_server_line(tmp_path: Path) -> None:
    lab = adopt(
        LabSpec(config=write_configs_with_client_ports(tmp_path)), "x", tmp_path / "lab"
    )
    assert lab.connection == "127.0.0.1:26181,127.0.0.1:26182"
    assert [node.admin for node in lab.nodes] == [0, 0]
    check_ports(lab)  # 8080 is nobody's
    for node in lab.nodes:
        folder = tmp_path / "lab" / f"n{node.sid}"
        write_node(folder, node, adopted_cfg(lab, node, "/e.jsonl"))
        config = load_config(str(folder / "zoo.cfg"))
        assert (config.client_host, config.client_port) == ("127.0.0.1", node.client)


@pytest.mark.parametrize(
    ("requested", "refused"),
    [
        (LabSpec(nodes=3), "--nodes"),
        (LabSpec(observers=1, base_port=3000), "--observers, --base-port"),
        (LabSpec(dynamic=True), "--dynamic"),
    ],
)
def test_flags_that_conflict_with_config_files_are_rejected(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, requested: LabSpec, refused: str
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path / "home"))
    spec = requested._replace(config=write_configs_with_client_ports(tmp_path))
    with pytest.raises(LabError) as error:
        up("x", spec, Console("en"), together=False, sure=True)
    assert error.value.code == USAGE
    assert error.value.message.params["flags"] == refused


def test_config_lines_are_kept_except_an_unusable_data_dir(tmp_path: Path) -> None:
    lab = adopt(SAMPLES, "default", tmp_path)
    original_lines = (CONF_DIR / "zoo_sample2.cfg").read_text().splitlines()
    text = adopted_cfg(lab, lab.node(2), "/e.jsonl")
    lines = text.splitlines()
    dropped_lines = [line for line in original_lines if line not in lines]
    assert dropped_lines == [r"dataDir=D:\\zookeeper\\data2"]
    assert rf"# {dropped_lines[0]}" in lines
    write_node(tmp_path / "n2", lab.node(2), text)
    config = load_config(str(tmp_path / "n2" / "zoo.cfg"))
    assert (config.my_id, config.client_host) == (2, "127.0.0.1")
    assert config.data_dir == str(tmp_path / "n2" / "data")


def test_myid_in_an_existing_data_dir_gives_the_id(
    tmp_path: Path,
) -> None:
    data_dir = tmp_path / "mine"
    data_dir.mkdir()
    (data_dir / "myid").write_text("3\n")
    for number in (1, 2):
        shutil.copy(CONF_DIR / f"zoo_sample{number}.cfg", tmp_path)
    text = (CONF_DIR / "zoo_sample3.cfg").read_text()
    text = text.replace(r"D:\\zookeeper\\data3", str(data_dir))
    (tmp_path / "zoo_sample_three.cfg").write_text(text)
    lab = adopt(LabSpec(config=str(tmp_path / "*.cfg")), "x", tmp_path / "lab")
    assert lab.sids == (1, 2, 3)
    assert lab.files[3] == str(tmp_path / "zoo_sample_three.cfg")


@pytest.mark.parametrize(
    ("change", "key"),
    [
        (("dataDir=", "dataDirectory="), "doctor.no-data-dir"),
        (("server.1=127.0.0.1:2888:3888", "server.1=here"), "doctor.server-line"),
    ],
)
def test_invalid_config_file_is_named_in_the_error(
    tmp_path: Path, change: tuple[str, str], key: str
) -> None:
    text = (CONF_DIR / "zoo_sample1.cfg").read_text().replace(*change)
    (tmp_path / "zoo1.cfg").write_text(text)
    with pytest.raises(LabError) as raised:
        adopt(LabSpec(config=str(tmp_path / "zoo1.cfg")), "x", tmp_path)
    assert raised.value.message.params["path"] == tmp_path / "zoo1.cfg"
    reason = raised.value.message.params["why"]
    assert getattr(reason, "key", None) == key


def test_two_config_files_for_one_server_are_rejected(tmp_path: Path) -> None:
    for name in ("a1.cfg", "b1.cfg"):
        shutil.copy(CONF_DIR / "zoo_sample1.cfg", tmp_path / name)
    with pytest.raises(LabError):
        adopt(LabSpec(config=str(tmp_path / "*.cfg")), "x", tmp_path)


def test_member_without_a_config_file_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(LabError) as raised:
        adopt(LabSpec(config=str(CONF_DIR / "zoo_sample1.cfg")), "x", tmp_path)
    reason = raised.value.message.params["why"]
    assert getattr(reason, "params", None) == {"nodes": (2, 3)}


def test_pattern_matching_no_config_file_exits_with_code_4(tmp_path: Path) -> None:
    with pytest.raises(LabError) as raised:
        adopt(LabSpec(config=str(tmp_path / "*.cfg")), "x", tmp_path)
    assert raised.value.code == 4


def test_members_are_read_from_the_dynamic_config_file(tmp_path: Path) -> None:
    for number in (1, 2, 3):
        text = (CONF_DIR / f"zoo_sample{number}.cfg").read_text().splitlines()
        members = [line for line in text if line.startswith("server.")]
        rest = [line for line in text if line not in members]
        dynamic = tmp_path / f"members{number}"
        dynamic.write_text("\n".join(members))
        rest.append(f"dynamicConfigFile={dynamic}")
        (tmp_path / f"zoo{number}.cfg").write_text("\n".join(rest))
    spec = LabSpec(config=str(tmp_path / "*.cfg"))
    lab = adopt(spec, "x", tmp_path / "lab")
    assert lab.voters == (1, 2, 3)
    write_node(tmp_path / "n2", lab.node(2), adopted_cfg(lab, lab.node(2), "/e"))
    assert load_config(str(tmp_path / "n2" / "zoo.cfg")).voters == {1, 2, 3}


def test_config_from_another_lab_gets_the_new_lab_name_and_event_path(
    tmp_path: Path,
) -> None:
    other = tmp_path / "n1"
    lab = plan(LabSpec(nodes=1), "other", "process", tmp_path)
    write_node(other, lab.node(1), zoo_cfg(lab, lab.node(1), tmp_path))
    adopted_lab = adopt(
        LabSpec(config=str(other / "zoo.cfg")), "mine", tmp_path / "mine"
    )
    path = tmp_path / "zoo.cfg"
    path.write_text(adopted_cfg(adopted_lab, adopted_lab.node(1), "/mine.jsonl"))
    extra = load_config(str(path)).extra
    assert (extra["quorumlab.lab"], extra["quorumlab.events"]) == (
        "mine",
        "/mine.jsonl",
    )


def write_set(root: Path, name: str, *changes) -> list[Path]:
    """Write a generated set of three files, with some more changes."""
    files = slips.generate(name)
    for file in files:
        for change in changes:
            change(file)
    return slips.write(files, root, 21000)


@pytest.mark.parametrize("is_relative", [True, False])
def test_node_starts_from_a_copy_of_its_data_dir(tmp_path: Path, is_relative) -> None:
    for path in write_set(tmp_path, "log-each"):
        if is_relative:
            path.write_text(path.read_text().replace(f"{tmp_path.as_posix()}/", ""))
    originals = {"data2/version-2/snapshot.0": b"s", "log2/version-2/log.1": b"l"}
    for name, content in originals.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_bytes(content)
    lab = adopt(LabSpec(config=str(tmp_path / "zoo?.cfg")), "x", tmp_path / "lab")
    folder = tmp_path / "lab" / "n2"
    write_adopted_node(lab, lab.node(2), folder)
    config = load_config(str(folder / "zoo.cfg"))
    assert config.data_dir == config.data_log_dir == str(folder / "data")
    copies = folder / "data" / "version-2"
    assert {p.name: p.read_bytes() for p in copies.iterdir()} == {
        "snapshot.0": b"s",
        "log.1": b"l",
    }
    assert "plan.copied" in [note.key for note in adoption_notes(lab)]
    assert "dataDir" in custom_settings(lab, tmp_path / "lab")

    (copies / "log.1").write_bytes(b"newer")
    write_adopted_node(lab, lab.node(2), folder)  # as a second `up` does
    assert (copies / "log.1").read_bytes() == b"newer"
    assert {name: (tmp_path / name).read_bytes() for name in originals} == originals


@pytest.mark.parametrize("owns_data", [True, False])
def test_lab_of_an_older_release_keeps_its_folders(tmp_path: Path, owns_data) -> None:
    paths = write_set(tmp_path, "log-each")
    lab = adopt(LabSpec(config=str(tmp_path / "zoo?.cfg")), "x", tmp_path / "lab")
    node = lab.node(2)
    if not owns_data:
        node = node._replace(data_dir=str(tmp_path / "data2"), owns_data=False)
    folder = tmp_path / "lab" / "n2"
    write_node(folder, node, paths[1].read_text())
    write_adopted_node(lab, node, folder)
    config = load_config(str(folder / "zoo.cfg"))
    assert Path(config.data_dir) == Path(node.data_dir)
    assert Path(config.data_log_dir) == tmp_path / "log2"


@pytest.mark.parametrize("pattern", ["*/zoo.cfg", "a/zoo.cfg"])
def test_one_file_for_three_hosts_runs_on_the_loopback(tmp_path: Path, pattern) -> None:
    write_set(
        tmp_path,
        "no-admin-port",
        *slips.members("192.0.2.{s}:@11:@21"),
        slips.setting("clientPort", "@01"),
        slips.setting("dataDir", "ROOT/absent"),
        slips.field(path="{letter}/zoo.cfg", is_data_here=False),
    )
    with Sandbox(home=tmp_path / "home") as lab:
        started = lab.run(["up", "--config", str(tmp_path / pattern)])
        assert "quorum: yes (3/3 voters)" in started.out, started.err
        assert "192.0.2.1, 192.0.2.2, 192.0.2.3" in started.out
        for sid in (1, 2, 3):
            config = load_config(str(lab.folder / f"n{sid}" / "zoo.cfg"))
            assert {server.host for server in config.servers.values()} == {"127.0.0.1"}
        assert "leader n3" in lab.run("kill leader").out


def test_default_admin_port_is_explained_once(tmp_path: Path) -> None:
    write_set(tmp_path, "no-admin-port")
    with Sandbox(home=tmp_path / "home") as lab:
        output = lab.run(["up", "--config", str(tmp_path / "zoo?.cfg")]).out
    assert output.count("AdminServer") == 1
    assert "3 AdminServers would clash on 8080" in output
    assert re.findall(r"^  n\d .* (\d+)$", output, re.MULTILINE) == [
        "8080",
        "8081",
        "8082",
    ]


def test_admin_port_that_another_program_holds_is_replaced(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other_program:
        port = other_program.getsockname()[1]
        write_set(tmp_path, "none", slips.setting("admin.serverPort", str(port), [1]))
        lab = adopt(LabSpec(config=str(tmp_path / "zoo?.cfg")), "x", tmp_path / "lab")
    assert lab.node(1).admin not in (0, port)
    assert "plan.admin-taken" in [note.key for note in adoption_notes(lab)]


def test_ids_are_not_guessed_if_the_names_are_off_by_one(tmp_path: Path) -> None:
    write_set(tmp_path, "ids-from-0", slips.field(is_data_here=False))
    with pytest.raises(LabError, match="3 is not one of the ids 0, 1, 2"):
        adopt(LabSpec(config=str(tmp_path / "zoo?.cfg")), "x", tmp_path / "lab")


@pytest.mark.parametrize(
    ("name", "content", "reason"),
    [
        ("compose.yml", "services:\n  a:\n    image: zookeeper\n", "config.yaml"),
        ("log4j.properties", "log4j.rootLogger=INFO\n", "config.other"),
        (
            "zoo1.cfg",
            "dataDir=d\nclientPort=2181\n#server.1=a:1:2\n",
            "config.no-servers",
        ),
    ],
)
def test_file_that_is_no_ensemble_member_is_named(
    tmp_path: Path, name, content, reason
):
    (tmp_path / name).write_text(content)
    with Sandbox(home=tmp_path / "home") as lab:
        result = lab.run(["up", "--config", str(tmp_path / name)])
    assert (result.code, result.error.message.key) == (USAGE, reason)
    assert name in result.err
