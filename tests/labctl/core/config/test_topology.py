"""Planning a lab's topology: ports, roles, config files and lab.json."""

import json
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.core.config import topology
from labctl.core.config.topology import (
    FORMAT_VERSION,
    OBSERVER,
    VOTER,
    LabSpec,
    Topology,
    check_ports,
    differences,
    load,
    plan,
    save,
    with_roles,
)


def test_default_ports_follow_zookeeper_conventions(tmp_path: Path) -> None:
    lab = plan(LabSpec(), "default", "process", tmp_path)
    ports = [(n.client, n.quorum, n.election, n.admin) for n in lab.nodes]
    assert ports == [
        (2181, 2888, 3888, 8081),
        (2182, 2889, 3889, 8082),
        (2183, 2890, 3890, 8083),
    ]
    assert lab.connection == "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183"


def test_base_port_gives_every_node_distinct_ports(tmp_path: Path) -> None:
    lab = plan(LabSpec(nodes=9, base_port=21810), "x", "process", tmp_path)
    assert [node.client for node in lab.nodes] == list(range(21810, 21819))
    ports = [p for n in lab.nodes for p in (n.client, n.quorum, n.election, n.admin)]
    assert len(set(ports)) == 36
    assert max(ports) < 65536
    check_ports(lab)


@pytest.mark.parametrize("base_port", [65300, 65500])
def test_out_of_range_base_port_is_rejected(tmp_path: Path, base_port: int) -> None:
    with pytest.raises(LabError) as raised:
        plan(LabSpec(base_port=base_port), "x", "process", tmp_path)
    assert raised.value.code == 2


def test_observers_come_after_the_voters(tmp_path: Path) -> None:
    lab = plan(LabSpec(nodes=3, observers=2), "x", "process", tmp_path)
    assert lab.voters == (1, 2, 3)
    assert lab.observers == (4, 5)


def test_duplicate_admin_port_is_rejected_with_a_hint(tmp_path: Path) -> None:
    lab = plan(LabSpec(), "x", "process", tmp_path)
    clashing_lab = lab._replace(
        nodes=tuple(node._replace(admin=8080) for node in lab.nodes)
    )
    with pytest.raises(LabError) as raised:
        check_ports(clashing_lab)
    assert raised.value.hint is not None
    assert raised.value.hint.key == "port.twice.admin"


def test_topology_round_trips_through_save_and_load(tmp_path: Path) -> None:
    lab = plan(LabSpec(nodes=3, observers=1, base_port=21000), "x", "process", tmp_path)
    lab = lab._replace(files={1: "conf/zoo_sample1.cfg"}, source="conf/*.cfg")
    save(lab, tmp_path)
    assert load(tmp_path) == lab


def test_missing_lab_loads_as_none_and_corrupt_lab_is_an_error(tmp_path: Path) -> None:
    assert load(tmp_path) is None
    for text in ("", "[]", '{"v": 1}', '{"v": 1, "nodes": [{}], "files": {}}'):
        (tmp_path / "lab.json").write_text(text)
        with pytest.raises(LabError) as raised:
            load(tmp_path)
        assert raised.value.code == 3


def test_only_specified_options_are_compared_with_the_existing_lab(
    tmp_path: Path,
) -> None:
    lab = plan(LabSpec(nodes=5, base_port=21000), "x", "process", tmp_path)
    assert differences(LabSpec(), lab) == []
    assert differences(LabSpec(nodes=5, runtime="process"), lab) == []
    changes = differences(LabSpec(nodes=3, runtime="docker", base_port=22000), lab)
    assert [change.flag for change in changes] == [
        "nodes",
        "runtime",
        "base-port",
    ]


def test_lab_spec_has_a_field_for_every_topology_flag() -> None:
    assert set(LabSpec._fields) == {
        "impl",
        "election",
        "replication",
        "nodes",
        "observers",
        "runtime",
        "base_port",
        "config",
        "dynamic",
        "settings",
    }
    assert topology.MAX_NODES_UNCONFIRMED == 9


def test_added_node_gets_ports_by_id_and_existing_nodes_keep_theirs(
    tmp_path: Path,
) -> None:
    lab = plan(LabSpec(base_port=21000, dynamic=True), "x", "process", tmp_path)
    roles = {1: VOTER, 3: OBSERVER, 5: VOTER}
    larger_lab = with_roles(lab, roles, tmp_path)
    assert {node.sid: node.role for node in larger_lab.nodes} == roles
    assert larger_lab.node(1) == lab.node(1)
    assert larger_lab.node(5).client == 21004
    assert save_and_load(larger_lab, tmp_path) == larger_lab


def save_and_load(lab: Topology, folder: Path) -> Topology | None:
    save(lab, folder)
    return load(folder)


def test_fields_missing_from_an_older_lab_file_get_defaults(tmp_path: Path) -> None:
    save(plan(LabSpec(), "x", "process", tmp_path), tmp_path)
    path = tmp_path / "lab.json"
    document = json.loads(path.read_text())
    for name in ("dynamic", "settings", "left", "engine"):
        del document[name]
    path.write_text(json.dumps(document))
    assert load(tmp_path) == plan(LabSpec(), "x", "process", tmp_path)


def test_newer_lab_format_is_rejected_with_an_upgrade_hint(tmp_path: Path) -> None:
    save(plan(LabSpec(), "x", "process", tmp_path), tmp_path)
    path = tmp_path / "lab.json"
    document = json.loads(path.read_text())
    path.write_text(json.dumps({**document, "v": FORMAT_VERSION + 1, "new": 1}))
    with pytest.raises(LabError) as raised:
        load(tmp_path)
    assert raised.value.message.key == "newer-format"
    assert "update labctl" in str(raised.value)
