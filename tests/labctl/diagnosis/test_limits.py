"""`doctor` and `read` state what they did not check; their advice fits the input."""

import re
from pathlib import Path

import pytest

import labctl.diagnosis
from labctl.base.console.console import Console
from labctl.base.errors import ASKED_FALSE, INCONCLUSIVE, LabError
from labctl.base.i18n.text import text
from labctl.diagnosis.doctor.report import doctor
from labctl.diagnosis.logs.report import LineFilter, LogReport, read_files

RESOURCE_YAML = """\
kind: ZookeeperCluster
spec:
  replicas: 3
  config: {initLimit: 10, tickTime: 2000, syncLimit: 5}
"""
HELM_VALUES = "zookeeper:\n  replicaCount: 3\n  tickTime: 2000\n"
DOCKER_RUN = "docker run -d \\\n  -e ZOO_MY_ID=1 \\\n  -p 2181:2181 zookeeper\n"


def write_input(path, content):
    path.write_text(content, encoding="utf-8")
    return path


def read(tmp_path, content):
    reads = read_files([str(write_input(tmp_path / "zk.log", content))])
    Console("en").render(LogReport(reads, LineFilter()))


@pytest.mark.parametrize("content", [RESOURCE_YAML, HELM_VALUES])
def test_doctor_is_inconclusive_if_it_cannot_read_a_generated_config(
    content, tmp_path, capsys
):
    assert (
        Console("en").render(doctor([write_input(tmp_path / "zk.yaml", content)]))
        == INCONCLUSIVE
    )
    output = capsys.readouterr().out
    assert "Inconclusive" in output
    assert "No fault found" not in output


@pytest.mark.parametrize("content", [DOCKER_RUN, f"NAME=zk\n{DOCKER_RUN}"])
def test_docker_run_command_is_rejected_with_a_hint_to_use_compose(content, tmp_path):
    with pytest.raises(LabError) as raised:
        Console("en").render(doctor([write_input(tmp_path / "run.sh", content)]))
    assert raised.value.message.key == "doctor.is-script"
    assert "as a compose file" in text(raised.value.hint, "en")


@pytest.mark.parametrize(("value", "accepted_later"), [("30m", True), ("1w", False)])
def test_doctor_says_which_releases_accept_a_unit_in_the_purge_interval(
    value, accepted_later, tmp_path, capsys
):
    content = f"dataDir=/var/zk\nclientPort=2181\nautopurge.purgeInterval={value}\n"
    assert (
        Console("en").render(doctor([write_input(tmp_path / "zoo.cfg", content)]))
        == ASKED_FALSE
    )
    assert ("3.10 and later" in capsys.readouterr().out) == accepted_later


@pytest.mark.parametrize(
    ("line", "is_advised"),
    [
        ("2024-01-02 03:04:05.678 [main] INFO org.example.Shop - opens", False),
        ("nginx: 192.0.2.7 GET /health 200", True),
    ],
)
def test_layout_option_is_suggested_only_if_no_log_layout_was_detected(
    line, is_advised, tmp_path
):
    with pytest.raises(LabError) as raised:
        read(tmp_path, line)
    assert ("--layout" in text(raised.value.hint, "en")) == is_advised


@pytest.mark.parametrize(
    ("folder", "variable"),
    [
        ("/var/lib/zookeeper/data", "ZOOKEEPER_SERVER_ID"),
        ("/bitnami/zookeeper/data", "ZOO_SERVER_ID"),
    ],
)
def test_repair_advice_uses_the_variables_of_the_image_that_wrote_the_log(
    folder, variable, tmp_path, capsys
):
    error = f"java.lang.IllegalArgumentException: {folder}/myid file is missing"
    read(tmp_path, error)
    assert set(re.findall(r"ZOO\w+", capsys.readouterr().out)) == {variable}


def test_cause_text_names_an_env_variable_only_for_image_specific_errors():
    catalog = Path(labctl.diagnosis.__file__).parent / "i18n" / "causes.txt"
    for record in catalog.read_text(encoding="utf-8").split("\n\n"):
        if re.search(r"(?m)^(?:en|zh) .*ZOO_", record):
            assert re.search(r"(?m)^~ .*(?:ZOO_|ALLOW_|syntax)", record), record
