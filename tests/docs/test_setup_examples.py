"""Runs the documented commands that install labctl, and the steps for contributors."""

import os
import shutil
import sysconfig
import venv

import pytest

from tests.docs import examples
from tests.docs.examples import documented_lines, scripts_of, words
from tests.docs.shell import installed, run
from tests.support.messages import says
from tools.harness.pages import ROOT

pytestmark = pytest.mark.slow


@pytest.fixture
def user(tmp_path):
    """The environment of a user with an empty home, whose labs are simulated."""
    inherited_env = {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(("LABCTL_", "XDG_", "PIPX_", "UV_TOOL_", "MAKE"))
    }
    return {
        **inherited_env,
        "HOME": str(tmp_path),
        "SHELL": "/bin/bash",
        "LABCTL_LANG": "en",
        "LABCTL_RUNTIME": "sim",
    }


@pytest.mark.parametrize("line", documented_lines("shell"))
def test_documented_setup_command_succeeds_and_labctl_still_runs(line, user):
    before = "make up" if line == "make down" else "true"
    script = f"{before} && {line} && labctl version"
    assert "labctl 0." in run(["bash", "-c", script], ROOT, user, input_text="3\n\n\n")


def test_documented_variable_selects_chinese(user):
    (line,) = documented_lines("language")
    output = run(["bash", "-c", f"{line} && labctl up"], ROOT, user)
    assert says(output, "verdict.yes", "zh")


def test_fish_finds_labctl_after_activation(user):
    (line,) = documented_lines("fish")
    script = f"set PATH /usr/bin /bin; {line}; and labctl version"
    assert "labctl 0." in run([installed("fish") / "fish", "-c", script], ROOT, user)


def powershell(script, folder, environment):
    # PowerShell would otherwise report its use, and look for updates.
    no_network_env = {
        "POWERSHELL_TELEMETRY_OPTOUT": "1",
        "POWERSHELL_UPDATECHECK": "Off",
    }
    programs = installed("powershell")
    runtime = {"DOTNET_ROOT": str(programs.parent / "lib/dotnet")}
    command = [programs / "pwsh", "-NoProfile", "-Command", script]
    return run(command, folder, environment | no_network_env | runtime)


def test_powershell_appends_the_folder_of_labctl_to_the_path(user, tmp_path):
    """On Linux, `Path` is an ordinary variable, so the test looks labctl up itself."""
    (line,) = documented_lines("powershell_path")
    (tmp_path / ".venv").mkdir()
    (tmp_path / ".venv/Scripts").symlink_to(sysconfig.get_path("scripts"))
    check_path_script = "$old, $new = $env:Path -split ';'; $old; & $new/labctl version"
    output = powershell(
        f"{line}; {check_path_script}", tmp_path, user | {"Path": "before"}
    )
    assert output.startswith("before\n")
    assert "labctl 0." in output


@pytest.mark.parametrize("line", documented_lines("powershell_variable"))
def test_powershell_passes_a_variable_to_programs(line, user, tmp_path):
    name, _, value = line.removeprefix("$env:").split()
    user.pop(name, None)
    assert powershell(f"{line}; printenv {name}", tmp_path, user) == f"{value[1:-1]}\n"


@pytest.mark.parametrize("line", documented_lines("tool_install"))
def test_documented_install_command_gives_a_working_labctl(line, user, tmp_path):
    run(words(line), ROOT, user)
    output = run([tmp_path / ".local/bin/labctl", "up"], tmp_path, user)
    assert says(output, "verdict.yes", leader=2)


def test_uv_puts_its_tools_on_the_path(user, tmp_path):
    (line,) = documented_lines("tool_path")
    run(words(line), tmp_path, user)
    assert ".local/bin" in (tmp_path / ".bashrc").read_text()


@pytest.mark.full
@pytest.mark.long(in_full=["*containers*"])
@pytest.mark.parametrize("line", documented_lines("pip_install"))
def test_pip_installs_into_a_new_environment(line, tmp_path):
    """The new environment sees our dependencies, so that pip need not fetch them."""
    venv.create(tmp_path)
    site_packages = next(tmp_path.glob("lib/*/site-packages"))
    (site_packages / "ours.pth").write_text(sysconfig.get_path("purelib"))
    run([tmp_path / "bin/python", "-m", *words(line)], ROOT)
    assert (tmp_path / "bin/labctl").exists()
    (entry_points,) = site_packages.glob("quorumlab-*/entry_points.txt")
    assert "[pytest11]" in entry_points.read_text()


@pytest.mark.full
@pytest.mark.long(in_full=["wheel"])
@pytest.mark.parametrize(
    "script",
    scripts_of("term_install"),
    ids=lambda script: "wheel" if len(script) > 1 else "git",
)
def test_class_installs_one_release_from_a_fixed_commit(script, user, tmp_path):
    commit = run(["git", "rev-parse", "HEAD"], ROOT).strip()
    lines = " && ".join(script).replace("URL@COMMIT", f"{ROOT.as_uri()}@{commit}")
    run(["bash", "-c", lines], tmp_path, user)
    output = run([tmp_path / ".local/bin/labctl", "up"], tmp_path, user)
    assert says(output, "verdict.yes", leader=2)


def test_example_diffs_in_the_recipes_work_when_applied(user, tmp_path):
    copy = tmp_path / "copy"
    for package in ("labctl", "node", "simulator", "conf"):
        shutil.copytree(ROOT / package, copy / package)
    recipes = examples.DEVELOPER_PAGES
    for diff in [diff for page in recipes for diff in examples.blocks(page, "diff")]:
        for part in f"\n{diff}".split("\n # ")[1:]:
            name, *lines = part.splitlines()
            assert (copy / name).exists(), name
            with (copy / name).open("a", encoding="utf-8") as file:
                file.writelines(f"{line[1:]}\n" for line in ["", *lines])

    def labctl(*args):
        return run(["python", "-m", "labctl", *args], copy, user)

    labctl("up")
    assert labctl("where").strip().endswith("labs/default")
    assert "显示实验环境的文件在哪里" in labctl("where", "--help", "--lang", "zh")
    assert "set back by 70 ms" in labctl("explain", "Time went back by 70 ms")
