"""Both `up` and `doctor` warn about lab ports in the ephemeral range."""

from pathlib import Path

import pytest

from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.base.system.ephemeral_ports import EphemeralRange, ephemeral_range
from labctl.core.config import topology
from labctl.core.config.topology import LabSpec, Topology
from labctl.core.operations import port_checks
from labctl.diagnosis.doctor import machine
from labctl.diagnosis.doctor.finding import CONSIDER, FINE

LINUX_PORT_RANGE = EphemeralRange(32768, 60999)


def planned_lab(base_port: int, runtime: str = "process") -> Topology:
    return topology.plan(LabSpec(base_port=base_port), "x", runtime, Path("/nowhere"))


def fake_sysctl_dir(folder: Path, reserved_ports: str = "") -> Path:
    (folder / "ip_local_port_range").write_text("32768\t60999\n")
    (folder / "ip_local_reserved_ports").write_text(f"{reserved_ports}\n")
    return folder


def test_ephemeral_range_excludes_the_kernel_reserved_ports(tmp_path: Path) -> None:
    assert ephemeral_range(fake_sysctl_dir(tmp_path)) == LINUX_PORT_RANGE
    port_range = ephemeral_range(fake_sysctl_dir(tmp_path, "40000-40002,50000"))
    assert port_range is not None
    assert port_range.of([22000, 32768, 40001, 40003, 50000, 60999, 61000]) == [
        *(32768, 40003, 60999)
    ]
    assert ephemeral_range(tmp_path / "elsewhere") is None


@pytest.mark.parametrize(
    ("base_port", "runtime", "risky_ports"),
    [
        (0, "process", []),
        (32467, "process", [32768, 32769]),  # only the AdminServers of n2 and n3
        (40000, "docker", [40000, 40001, 40002, 40300, 40301, 40302]),
        (60998, "docker", [60998, 60999]),
    ],
)
def test_only_host_ports_are_checked_against_the_ephemeral_range(
    base_port: int, runtime: str, risky_ports: list[int]
) -> None:
    assert LINUX_PORT_RANGE.of(planned_lab(base_port, runtime).ports) == risky_ports


class FakeConsole:
    def __init__(self) -> None:
        self.printed: list[Text] = []

    def warning(self, phrase: Text) -> None:
        self.printed.append(phrase)


@pytest.mark.parametrize(("base_port", "warnings"), [(40000, 1), (22000, 0)])
def test_up_warns_about_ephemeral_ports_in_one_line(
    monkeypatch: pytest.MonkeyPatch, base_port: int, warnings: int
) -> None:
    monkeypatch.setattr(port_checks, "ephemeral_range", lambda: LINUX_PORT_RANGE)
    console = FakeConsole()
    port_checks.warn_of_ephemeral_ports(planned_lab(base_port), console)  # type: ignore[arg-type]
    assert len(console.printed) == warnings
    for lang in LANGUAGES if warnings else ():
        message = text(console.printed[0], lang)
        assert "\n" not in message
        assert "40000-40302" in message
        assert "32768-60999" in message
        assert "--base-port 22000" in message


def test_hint_suggests_reserving_ports_when_all_ports_are_ephemeral() -> None:
    params = EphemeralRange(1024, 65535).params([2181, 2182])
    for lang in LANGUAGES:
        assert "ip_local_reserved_ports" in text(Text("plan.ephemeral", params), lang)


@pytest.mark.parametrize(
    ("base_port", "key", "severity"),
    [(40000, "ports-ephemeral", CONSIDER), (22000, "ports-kept", FINE)],
)
def test_doctor_checks_existing_labs_for_ephemeral_ports(
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
    base_port: int,
    key: str,
    severity: str,
) -> None:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    monkeypatch.setattr(machine, "ephemeral_range", lambda: LINUX_PORT_RANGE)
    topology.save(planned_lab(base_port), tmp_path / "labs" / "x")
    (finding,) = [
        f for f in machine.examine() if f.key in ("ports-ephemeral", "ports-kept")
    ]
    assert (finding.key, finding.severity) == (key, severity)
