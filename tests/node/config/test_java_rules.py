"""Configs that only Java rejects give a node warning and a doctor finding."""

import pytest

from labctl.base.console.console import Console
from labctl.diagnosis.doctor import report
from node.config.config import load_config

CONFIG_TEMPLATE = """\
tickTime=2000
initLimit=10
syncLimit=5
dataDir={folder}
clientPort=2181
server.1=127.0.0.1:2888:3888
server.2=127.0.0.2:2888:3888
server.3=127.0.0.3:2888:3888
"""


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        ("1:2888:3888", "1:2888:3888 ", 6),
        ("2:2888:3888", "2: 2888: 3888", 7),
        ("2181", "2181\xa0", 5),
    ],
)
def test_node_accepts_a_config_that_java_rejects_and_doctor_flags_it(
    old, new, line, tmp_path
):
    path = tmp_path / "zoo.cfg"
    path.write_text(
        CONFIG_TEMPLATE.replace(old, new).format(folder=tmp_path.as_posix()), "utf-8"
    )
    (tmp_path / "myid").write_text("1\n")
    (warning,) = load_config(str(path)).warnings
    assert warning.startswith(f"{path!s}:{line}: Java ZooKeeper would not start")
    findings = report.check_files([path], lambda _: ["127.0.0.1"])
    faults = [
        (finding.key, finding.where)
        for finding in findings
        if finding.severity == "fix"
    ]
    assert faults == [("java-refuses", f"{path!s}:{line}")]
    assert "trailing" not in {finding.key for finding in findings}
    report.require_valid_config(Console("en"), [path])  # `labctl up --config` goes on
