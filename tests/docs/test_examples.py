"""Runs the docs' commands and Python code (not transcripts) on simulated labs."""

import shutil
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.docs import examples
from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _isolated(tmp_path, monkeypatch):
    """Work in an empty folder, without access to Docker or Kubernetes."""
    (tmp_path / "conf").symlink_to(ROOT / "conf")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LABCTL_LANG", "en")
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/no-engine")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "no-cluster"))


@pytest.mark.parametrize("script", examples.scripts_of("simulated"), ids="; ".join)
def test_documented_command_succeeds_in_a_simulated_lab(script):
    setup = examples.lookup("simulated", script[0]) or {}
    with Sandbox() as box:
        for line in setup.get("after", ["up"]):
            result = box.run(line, mute=True)
            assert result.code == 0, f"{line}\n{result.out}{result.err}"
        for name, source in setup.get("files", {}).items():
            create_input_file(Path(name), source)
        for line in script:
            requirements = examples.lookup("simulated", line) or {}
            words = examples.words(line, **requirements.get("with", {}))
            result = box.run([*words, *requirements.get("add", [])])
            output = (
                f"{examples.PAGE_BY_SCRIPT[script]}: {line}\n{result.out}{result.err}"
            )
            assert result.code == requirements.get("exit", 0), output
            assert result.error is None, output


def create_input_file(path, source):
    """Create an example's input file: a docs page's YAML block, or a copy."""
    if source.endswith(".md"):
        path.write_text(examples.blocks(source, "yaml")[0], "utf-8")
    else:
        shutil.copy(ROOT / source, path)


@pytest.mark.parametrize("suffix", [".md", ".zh.md"])
def test_python_api_examples_run(suffix, capsys):
    sources = examples.blocks(f"docs/reference/python-api{suffix}", "python")
    assert sources
    for source in sources:
        exec(source, {})
        assert capsys.readouterr().out.strip()
