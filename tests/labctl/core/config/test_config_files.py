"""The zoo.cfg and myid files that a lab generates."""

from pathlib import Path

import pytest

from labctl.core.config import config_files
from labctl.core.config.server_config import odd_nodes, parse_config
from labctl.core.config.server_files import ServerFile, ServerFiles
from labctl.core.config.topology import (
    LabSpec,
    plan,
)
from node.config.config import load_config


def test_generated_zoo_cfg_is_accepted_by_the_node(tmp_path: Path) -> None:
    lab = plan(LabSpec(nodes=3, observers=1), "x", "process", tmp_path)
    for node in lab.nodes:
        folder = tmp_path / f"n{node.sid}"
        events = str(folder / "events.jsonl")
        config_files.write_node(folder, node, config_files.zoo_cfg(lab, node, tmp_path))
        config = load_config(str(folder / "zoo.cfg"))
        assert config.my_id == node.sid
        assert config.client_port == node.client
        assert config.role == node.role
        assert sorted(config.voters) == [1, 2, 3]
        assert config.extra["quorumlab.lab"] == "x"
        assert config.extra["quorumlab.events"] == events


def test_backslashes_are_escaped_for_java_properties() -> None:
    assert config_files.escape(r"D:\zookeeper\data1") == r"D:\\zookeeper\\data1"


def test_a_container_finds_its_peers_by_name(tmp_path: Path) -> None:
    lab = plan(LabSpec(nodes=3, observers=1), "x", "docker", tmp_path)
    config_files.write_container_config(tmp_path, lab, 4)
    text = (tmp_path / "n4/zoo.cfg").read_text()
    assert "server.1=n1:2888:3888\n" in text
    assert "server.4=n4:2888:3888:observer\n" in text
    assert "peerType=observer\n" in text
    assert "quorumlab.events=/data/events.jsonl\n" in text


def test_dynamic_lab_enables_reconfig_and_lists_every_client_port(
    tmp_path: Path,
) -> None:
    spec = LabSpec(nodes=3, observers=1, dynamic=True)
    lab = plan(spec, "x", "process", tmp_path)
    for node in lab.nodes:
        folder = tmp_path / f"n{node.sid}"
        config_files.write_node(folder, node, config_files.zoo_cfg(lab, node, tmp_path))
        config = load_config(str(folder / "zoo.cfg"))
        assert config.flag("reconfigEnabled")
        assert config.client_port == node.client
        assert [server.client_port for server in config.servers.values()] == [
            node.client for node in lab.nodes
        ]


@pytest.mark.parametrize(
    ("own_host", "odd"),
    [("zk-1", ()), ("0.0.0.0", ()), ("zk-10", (1,)), ("zk-1.other", (1,))],
)
def test_server_may_know_itself_by_a_shorter_name(own_host, odd):
    def config(sid):
        hosts = {n: f"zk-{n}.peers" for n in (1, 2, 3)}
        if sid == 1:
            hosts[1] = own_host
        text = "".join(f"server.{n}={host}:2888:3888\n" for n, host in hosts.items())
        files = ServerFiles(
            (ServerFile("zoo.cfg", text),), ServerFile("myid", f"{sid}")
        )
        return parse_config(files)._replace(is_original=sid != 1)

    assert odd_nodes({sid: config(sid) for sid in (1, 2, 3)}) == odd
