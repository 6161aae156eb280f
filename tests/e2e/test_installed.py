"""The installed package works beside an unrelated module named `node`."""

import json
import os
import re
import subprocess
import sys
import sysconfig
import venv
import zipfile
from http.client import HTTPConnection
from pathlib import Path

import pytest

from tests.support.messages import says
from tools.harness.labs import ROOT, Cli, labs
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

REPOSITORY = "https://example.org/quorumlab"
USER_MODULE = "MINE = True\n"
TEST_SOURCE = """\
import node


def test_it(zookeeper_lab):
    zookeeper_lab.kill("leader")
    assert zookeeper_lab.leader
    assert node.MINE
"""


@pytest.fixture(scope="module")
def wheel(tmp_path_factory) -> Path:
    folder = tmp_path_factory.mktemp("wheel")
    build_command = [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d"]
    environment = {**os.environ, "QUORUMLAB_REPOSITORY": REPOSITORY}
    subprocess.run([*build_command, str(folder)], cwd=ROOT, env=environment, check=True)
    return next(folder.glob("*.whl"))


class InstalledProject:
    """A project that has quorumlab installed, in an environment of its own."""

    def __init__(self, folder: Path, wheel: Path) -> None:
        venv.create(folder / "venv")
        self.python = str(folder / "venv" / "bin" / "python")
        paths = {"base": str(folder / "venv"), "platbase": str(folder / "venv")}
        self.site = Path(sysconfig.get_path("purelib", "venv", paths))
        with zipfile.ZipFile(wheel) as files:
            files.extractall(self.site)
        others = sysconfig.get_path("purelib")  # dependencies, without our checkout
        (self.site / "others.pth").write_text(f"{others}\n")
        self.project = folder / "project"
        self.project.mkdir()

    def run(self, *words: str, **kwargs: str) -> str:
        environment = {k: v for k, v in os.environ.items() if k != "PYTHONPATH"}
        process = subprocess.run(
            [self.python, *words],
            cwd=self.project,
            env={**environment, **kwargs},
            capture_output=True,
            text=True,
            check=False,
        )
        assert process.returncode == 0, process.stdout + process.stderr
        return process.stdout


@pytest.fixture(params=["node.py", "node/", "a distribution"])
def installed(request, tmp_path: Path, wheel: Path) -> InstalledProject:
    project = InstalledProject(tmp_path, wheel)
    if request.param == "node.py":
        (project.project / "node.py").write_text(USER_MODULE)
        return project
    folder = (project.project if request.param == "node/" else project.site) / "node"
    folder.mkdir()
    (folder / "__init__.py").write_text(USER_MODULE)
    (folder / "events.py").write_text(USER_MODULE)
    return project


def test_wheel_installs_only_the_labctl_top_level_package(wheel: Path):
    with zipfile.ZipFile(wheel) as files:
        top = {name.partition("/")[0] for name in files.namelist()}
    assert {name for name in top if not name.endswith(".dist-info")} == {
        "labctl",
        "quorumlab.pth",
    }


def test_wheel_is_typed_and_its_readme_links_are_absolute(wheel: Path):
    with zipfile.ZipFile(wheel) as files:
        assert "labctl/py.typed" in files.namelist()
        (name,) = (name for name in files.namelist() if name.endswith("/METADATA"))
        page = files.read(name).decode()
    assert f"Project-URL: Source, {REPOSITORY}\n" in page
    assert f"]({REPOSITORY}/blob/main/docs/reference/commands.md)" in page
    assert f"]({REPOSITORY}/raw/main/docs/pictures/" in page
    assert re.findall(r"\]\((?!https://|#).*", page) == []


@pytest.mark.full(in_system=["node/"])
def test_installed_lab_works_beside_another_module_named_node(
    installed: InstalledProject,
):
    (installed.project / "test_it.py").write_text(TEST_SOURCE)
    installed.run("-m", "pytest", "-q", "-p", "no:cacheprovider", "test_it.py")
    for cli in labs(installed.project / "home"):
        smoke_test_lab(installed, cli)


def test_installed_explain_finds_the_courses_answers(tmp_path: Path, wheel: Path):
    project = InstalledProject(tmp_path, wheel)
    home = str(tmp_path / "home")
    output = project.run(
        "-m", "labctl", "explain", "what is a chroot", LABCTL_HOME=home
    )
    assert "end of the connect string" in output


def smoke_test_lab(installed: InstalledProject, cli: Cli) -> None:
    """Start a lab with background load, and send commands from its live page."""
    lab_env = {key: cli.environment[key] for key in ("LABCTL_HOME", "LABCTL_LANG")}
    ports = ("--runtime", "process", "--base-port", str(cli.base_port))

    def labctl(*words: str) -> str:
        return installed.run("-m", "labctl", *words, **lab_env)

    labctl("up", *ports)
    labctl("load", "--background", "--rate", "20", "--for", "60s")
    labctl("do", "--async", "create /later 1")
    port = str(cli.base_port + 390)
    with subprocess.Popen(
        [installed.python, "-m", "labctl", "watch", "--web", "--port", port],
        cwd=installed.project,
        env={**os.environ, **lab_env, "PYTHONPATH": ""},
        stdout=subprocess.PIPE,
        text=True,
    ) as page:
        assert page.stdout is not None
        link = wait_for(page.stdout.readline, "the page's link").split()[-1]
        try:
            code, output = do(link, "kill", "1")
        finally:
            page.terminate()
    assert code == 0, output
    assert says(output, "verdict.yes", have=2, voters=3)
    labctl("down", "--yes")


def do(link: str, *words: str) -> tuple[int, str]:
    """Post a command as the live page does; return its exit code and output."""
    port, _, token = link.rpartition(":")[2].partition("/?token=")
    page = HTTPConnection("127.0.0.1", int(port), timeout=60)
    headers = {
        "Cookie": f"quorumlab-{port}={token}",
        "Origin": f"http://127.0.0.1:{port}",
    }
    page.request("POST", "/do", json.dumps({"words": words, "lang": "en"}), headers)
    answer = json.loads(page.getresponse().read())
    page.close()
    return answer["code"], answer["said"]


def test_installed_package_includes_the_server_and_sample_configs(
    tmp_path: Path, wheel: Path
):
    project = InstalledProject(tmp_path, wheel)
    assert "Usage: python -m node configfile" in project.run("-m", "node", "--help")
    program = "from labctl.core.config.adopt import matches\n"
    program += "print(*matches('conf/zoo_sample*.cfg'))"
    assert len(project.run("-c", program).split()) == 3
