"""Lab files: settings, command line overrides and errors."""

from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import text
from labctl.core.config.config_files import zoo_cfg
from labctl.core.config.lab_file import read_lab_file
from labctl.core.config.topology import LabSpec, plan
from labctl.core.execution.sandbox import Sandbox

LAB_FILE_HEADER = "apiVersion: labctl/v1\nkind: Lab\n"
SHIPPED_LAB_FILE = Path(__file__).parents[4] / "conf" / "lab.yaml"


def test_command_line_options_override_the_lab_file() -> None:
    spec, together = read_lab_file(
        SHIPPED_LAB_FILE, LabSpec(nodes=5, runtime="process")
    )
    assert spec == LabSpec(
        nodes=5, runtime="process", dynamic=True, settings={"snapCount": "1000"}
    )
    assert not together


def test_lab_file_settings_override_defaults_in_every_zoo_cfg(tmp_path: Path) -> None:
    path = tmp_path / "lab.yaml"
    path.write_text(
        LAB_FILE_HEADER + "base-port: 21000\nsettings: {tickTime: 500, syncLimit: 4}"
    )
    spec, _ = read_lab_file(path, LabSpec())
    lab = plan(spec, "x", "process", tmp_path)
    assert lab.sync_limit_s == 2.0
    for node in lab.nodes:
        lines = zoo_cfg(lab, node, tmp_path).splitlines()
        assert lines.count("tickTime=500") == 1
        assert "tickTime=2000" not in lines


def test_setting_may_use_the_java_system_property_name(tmp_path: Path) -> None:
    path = tmp_path / "lab.yaml"
    path.write_text(LAB_FILE_HEADER + "settings: {zookeeper.snapCount: 500}")
    spec, _ = read_lab_file(path, LabSpec())
    lab = plan(spec, "x", "process", tmp_path)
    assert "snapCount=500" in zoo_cfg(lab, lab.nodes[0], tmp_path).splitlines()


@pytest.mark.parametrize(
    ("body", "expected_error"),
    [
        ("node: 3", "lab.yaml:3: node: is not known here; known: nodes"),
        ("nodes: many", "lab.yaml:3: nodes: must be a whole number, not many"),
        ("settings:\n  tickTim: 5", "lab.yaml:4: settings.tickTim: zoo.cfg has no"),
        ("settings:\n  clientPort: 5", "lab.yaml:4: settings.clientPort: this key"),
        ("settings:\n  snapCount: [1]", "lab.yaml:4: settings.snapCount: must"),
        ("nodes: {{ count }}", "a key that is not text"),
        ("nodes: &a 3\nobservers: *a", "lab.yaml:3: cannot be read as YAML"),
    ],
)
def test_lab_file_error_gives_the_line_number(
    body: str, expected_error: str, tmp_path: Path
) -> None:
    path = tmp_path / "lab.yaml"
    path.write_text(LAB_FILE_HEADER + body)
    with pytest.raises(LabError) as raised:
        read_lab_file(path, LabSpec())
    assert raised.value.code == 2
    assert expected_error in text(raised.value.message, "en")


@pytest.mark.parametrize("key", ["tickTime", "syncLimit"])
def test_non_numeric_time_setting_is_rejected(key: str, tmp_path: Path) -> None:
    path = tmp_path / "lab.yaml"
    path.write_text(f"{LAB_FILE_HEADER}settings:\n  {key}: 2s")
    with Sandbox() as sandbox:
        result = sandbox.run(["up", "-f", str(path)])
    assert result.code == 2
    assert key in result.err
