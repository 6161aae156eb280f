"""Runs the release workflow's build steps, which publish nothing."""

import subprocess
import zipfile

import pytest
import yaml

from node import VERSION
from tests.docker.checkout import fresh_checkout
from tests.docs.shell import with_venv_on_path
from tools.harness.pages import ROOT

pytestmark = [pytest.mark.docker, pytest.mark.full]


def run_build_job(cli, folder, tag):
    """Run the steps on the test's own ports; return the last one that ran."""
    workflow = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_bytes())
    scripts = [
        step["run"] for step in workflow["jobs"]["build"]["steps"] if "run" in step
    ]
    checkout = fresh_checkout(folder / "checkout")
    cli.name()
    environment = with_venv_on_path(cli.environment) | {
        "GITHUB_REF_NAME": tag,
        "GITHUB_SERVER_URL": "https://example.org",
        "GITHUB_REPOSITORY": "owner/lab",
        "RUNNER_TEMP": str(folder),
        "PIPX_HOME": str(folder / "pipx"),
    }
    environment.pop("PYTHONPATH", None)  # it would hide the wheel
    for script in scripts:
        on_own_ports = script.replace(
            "labctl up", f"labctl up --base-port {cli.base_port}"
        )
        result = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", on_own_ports],
            cwd=checkout, env=environment, capture_output=True, text=True, check=False,
        )  # fmt: skip
        if result.returncode:
            break
    return result


def test_tag_of_another_version_builds_nothing(cli, tmp_path):
    result = run_build_job(cli, tmp_path, "v0.0.1")
    assert result.returncode == 1
    assert f"the tag is v0.0.1, but node/__init__.py has {VERSION}" in result.stdout
    assert not (tmp_path / "checkout/dist").exists()


def test_tag_of_this_version_builds_a_wheel_that_works(cli, tmp_path):
    result = run_build_job(cli, tmp_path, f"v{VERSION}")
    assert result.returncode == 0, result.stdout + result.stderr
    wheel, source = sorted((tmp_path / "checkout/dist").iterdir())
    assert source.name == f"quorumlab-{VERSION}.tar.gz"
    metadata = zipfile.Path(wheel, f"quorumlab-{VERSION}.dist-info/METADATA")
    assert "Source, https://example.org/owner/lab\n" in metadata.read_text("utf-8")
