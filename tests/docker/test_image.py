"""The image's build context, and the servers that the compose file defines."""

import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes import source
from labctl.core.runtimes.docker.build_context import build_context, build_wheel
from node import VERSION
from node.config.config import load_config
from node.image.__main__ import prepare
from tests.docker import engine
from tools.harness.ensemble import ROOT


@pytest.mark.parametrize("sid", [1, 2, 3, 4, 5])
def test_compose_file_gives_each_server_a_valid_config(sid: int, tmp_path: Path):
    compose: Any = yaml.safe_load((ROOT / "docker-compose.yml").read_text())
    service = compose["services"][f"zoo{sid}"]
    published_ports = [port.split(":") for port in service["ports"]]
    assert [port[:2] for port in published_ports] == [
        ["127.0.0.1", str(2180 + sid)],
        ["127.0.0.1", str(8080 + sid)],
    ]
    environment = {
        **service["environment"],
        "ZOO_CONF_DIR": str(tmp_path),
        "ZOO_DATA_DIR": str(tmp_path),
        "ZOO_DATA_LOG_DIR": str(tmp_path),
    }
    config = load_config(str(prepare(environment, service["hostname"])))
    assert config.my_id == sid
    assert config.voters == {1, 2, 3}
    assert service.get("profiles") == (["observers"] if sid > 3 else None)
    assert config.client_port == 2181
    assert {server.host for server in config.servers.values()} == set(
        compose["services"]
    )


def built_tags(compose_text: str) -> list[str]:
    services = yaml.safe_load(compose_text)["services"].values()
    return [service["image"] for service in services if "build" in service]


def test_compose_file_builds_its_image_once_and_never_pulls_it():
    """Services that build one tag at the same time can fail in current compose."""
    text = (ROOT / "docker-compose.yml").read_text()
    assert built_tags(text) == ["quorumlab:local"]
    for service in yaml.safe_load(text)["services"].values():
        assert service["image"] == "quorumlab:local"
        assert service["pull_policy"] == "never"


def test_rendered_files_use_the_image_that_labctl_built():
    with Sandbox() as box:
        box.run("up", mute=True)
        for format_name in ("compose", "swarm"):
            assert built_tags(box.run(["render", format_name]).out) == []


def test_build_context_is_sufficient_for_an_offline_build():
    files = build_context()
    assert files["Dockerfile"] == (ROOT / "Dockerfile").read_bytes()
    assert "node/__main__.py" in files
    assert [name for name in files if name.startswith("wheels/h11-")]
    assert "node/image/pinned.txt" in files


def test_digest_depends_on_the_source_and_not_on_the_installation(
    tmp_path, monkeypatch
):
    original = source.source_digest()
    for name, content in source.source_files().items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content.replace(b"\n", b"\r\n"))
    (tmp_path / "node/.#rules.py").touch()
    monkeypatch.setattr(source, "SHIPPED", tmp_path)
    assert source.source_digest() == original
    (tmp_path / "node/rules.py").write_text("")
    assert source.source_digest() != original


def test_image_declares_its_version_and_pins_dependency_hashes():
    files = build_context()
    assert f"ARG VERSION={VERSION}\n".encode() in files["Dockerfile"]
    pinned_requirements = files["node/image/pinned.txt"].decode().splitlines()[1:]
    assert [line.partition("==")[0] for line in pinned_requirements] == [
        "h11",
        "uvloop",
    ]
    assert all(" --hash=sha256:" in line for line in pinned_requirements)


@pytest.mark.system
def test_wheel_rebuilt_from_an_installed_package_can_be_installed(tmp_path: Path):
    name, content = build_wheel("h11")
    (tmp_path / name).write_bytes(content)
    pip_install = [
        sys.executable,
        "-m",
        "pip",
        "install",
        "-q",
        "--no-index",
        "--no-deps",
    ]
    target = tmp_path / "lib"
    subprocess.run([*pip_install, "--target", target, tmp_path / name], check=True)
    code = "import h11; print(h11.__file__)"
    result = subprocess.run(
        [sys.executable, "-c", code],
        env={"PYTHONPATH": str(target)},
        check=True,
        capture_output=True,
        text=True,
    ).stdout
    assert result.startswith(str(target))


@pytest.mark.docker
def test_an_image_without_h11_is_refused_with_the_cause():
    files = build_context()
    source_files = {name: text for name, text in files.items() if "wheels/" not in name}
    build_result = engine.build_image(source_files, "quorumlab-test:bare")
    assert build_result.returncode != 0
    output = build_result.stdout + build_result.stderr
    assert b"quorumlab: h11 is missing: put it into wheels/" in output
    pinned = files["node/image/pinned.txt"].split()
    (h11,) = (word for word in pinned if word.startswith(b"h11=="))
    assert b"pip download -d wheels " + h11 + b")" in output


def test_compose_file_uses_only_keys_that_compose_1_29_supports():
    """docker-compose 1.29 refuses the top-level `name:`."""
    compose: Any = yaml.safe_load((ROOT / "docker-compose.yml").read_text())
    known_keys = {"services", "volumes", "networks"}
    assert {key for key in compose if not key.startswith("x-")} <= known_keys
