"""Client faults need Python servers: a lab with a Java node rejects them."""

import pytest

from labctl.base.errors import USAGE
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.topology import JAVA, LabSpec, plan, save
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line


@pytest.mark.parametrize(
    ("command", "fault"),
    [
        ("expire clients", "expire"),
        ("disconnect clients", "disconnect"),
        ("cut owner:/lock", "isolate"),
        ("cut clients --lose request", "lose-request"),
        ("cut clients --lose reply", "lose-reply"),
        ("delay clients 300ms", "delay-requests"),
        ("hold clients --messages events", "hold-events"),
    ],
)
def test_client_fault_on_a_lab_with_java_nodes_gives_a_one_line_error(
    tmp_path, monkeypatch, capsys, command, fault
):
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    folder = tmp_path / "labs" / "default"
    folder.mkdir(parents=True)
    topology = plan(LabSpec(3, base_port=12_400), "default", "process", folder)
    first, second, third_node = topology.nodes
    second = second._replace(impl=JAVA, distribution=str(tmp_path / "zookeeper"))
    save(topology._replace(nodes=(first, second, third_node)), folder)

    result = run_command_line(command.split(), Caller("default"))

    assert result.code == USAGE
    [line] = capsys.readouterr().err.splitlines()
    assert f"{fault} needs our own server, and n2 runs Apache ZooKeeper" in line
    assert "labctl swap 2 --impl python" in line
    assert Ledger(folder).active() == []
