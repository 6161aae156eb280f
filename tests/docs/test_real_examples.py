"""Runs the documented commands that need real servers or containers.

Only ports, addresses and names are changed, so that tests can run side by side.
"""

import io
import os
import shutil
import signal
import subprocess
import sys
import tarfile
from contextlib import contextmanager
from pathlib import Path
from urllib.request import HTTPCookieProcessor, build_opener

import pytest

from labctl.core.runtimes.docker.build_context import build_context, pack
from tests.docker import engine
from tests.docs import examples
from tests.docs.examples import documented_command, documented_lines, scripts_of, words
from tests.docs.shell import run, with_venv_on_path
from tests.support.archives import extract
from tests.support.messages import says
from tools.harness import pypy
from tools.harness.browser.site import open_reader
from tools.harness.ensemble import Ensemble
from tools.harness.pages import ROOT
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def labctl(cli, line):
    return cli.ok(*words(line)[1:])


def data_directory(cli, node):
    lines = cli.ok("config", str(node)).splitlines()
    (setting,) = (line for line in lines if line.startswith("dataDir="))
    return Path(setting.split()[0].removeprefix("dataDir="))


def has_old_tree(cli):
    return says(cli.run("do", "get /a").stdout, "data.done.get", path="/a", value="old")


def backup_scripts():
    """Return the backup guide's scripts: copy a folder, copy a volume, restore."""
    scripts = ["\n".join(script) for script in scripts_of("backup")]
    return sorted(scripts, key=lambda script: script.count("docker"))


@pytest.mark.parametrize("has_log_dir", [False, True])
def test_copied_data_directory_restores_the_old_tree(cli, tmp_path, has_log_dir):
    cli.up()
    folders = {node: [data_directory(cli, node)] for node in (1, 2, 3)}
    if has_log_dir:
        cli.ok("stop", "all")
        for node, own in folders.items():
            own.append(move_log(own[0], tmp_path / f"log{node}"))
        cli.ok("start", "all")
    cli.ok("do", "--node", "1", "create /a old")
    stop, copy, start = backup_scripts()[0].splitlines()
    copies = (
        copy.replace("DATADIR backup", f"{folder} backup{number}")
        for number, folder in enumerate(folders[1])
    )
    run(["bash", "-ec", "\n".join([stop, *copies, start])], tmp_path, cli.environment)
    cli.ok("do", "set /a new")

    cli.ok("stop", "all")
    for node, own in folders.items():
        for number, folder in enumerate(own):
            (folder / "version-2").rename(tmp_path / f"aside-{node}-{number}")
            shutil.copytree(
                tmp_path / f"backup{number}/version-2", folder / "version-2"
            )
    cli.ok("start", "all")
    assert has_old_tree(cli)


def move_log(data, log):
    """Give a stopped node a dataLogDir, and return that."""
    (log / "version-2").mkdir(parents=True)
    for path in data.glob("version-2/log.*"):
        shutil.move(path, log / "version-2")
    with (data.parent / "zoo.cfg").open("a") as config:
        config.write(f"dataLogDir={log}\n")
    return log


@pytest.mark.full
@pytest.mark.docker
def test_copied_volume_restores_the_old_tree(cli, tmp_path):
    cli.runtime = "docker"
    cli.up()
    prefix = f"quorumlab-{cli.environment['LABCTL_LAB']}"
    _, copy, restore = (
        script.replace("quorumlab-default", prefix) for script in backup_scripts()
    )
    assert f"# {prefix}-1:/data/myid" in cli.ok("config", "1")
    cli.ok("do", "--node", "1", "create /a old")
    run(["bash", "-ec", copy], tmp_path, cli.environment)
    cli.ok("do", "set /a new")
    run(["bash", "-ec", restore], tmp_path, cli.environment)
    assert has_old_tree(cli)


def test_downloaded_snapshot_restores_the_old_tree(cli, tmp_path):
    cli.up()
    download_command, upload_command = documented_lines("snapshot")
    ports = {"8081": cli.base_port + 300, "8082": cli.base_port + 301}
    cli.ok("do", "--node", "1", "create /a old")
    run(words(download_command, **ports), tmp_path)
    cli.ok("do", "set /a new")
    run(words(upload_command, **ports), tmp_path)
    wait_for(lambda: has_old_tree(cli), "the restored tree")


@pytest.mark.full(in_system=["labctl limit 2 --cpus 0.1 --for 20s"])
@pytest.mark.long(in_full=["labctl cut *", "labctl delay *"])
@pytest.mark.docker
@pytest.mark.parametrize("line", documented_lines("container_faults"))
def test_container_fault_is_listed_and_healed(line, cli):
    cli.runtime = "docker"
    cli.up()
    result = cli.run(*words(line)[1:])
    if "netem" in result.stderr:  # the page says that the kernel must have it
        assert result.returncode == 3
    else:
        assert result.returncode == 0, result.stderr
        assert cli.status()["faults"]
        cli.ok("heal", "--all")
    assert not cli.status()["faults"]


@pytest.mark.docker
def test_image_builds_and_its_tools_work(cli, tmp_path):
    """Builds offline, from a copy of the build context that includes the wheels."""
    with tarfile.open(fileobj=io.BytesIO(pack(build_context()))) as tar:
        extract(tar, tmp_path / "project")
    name = f"quorumlab-test-{cli.environment['LABCTL_LAB']}"
    (build_command,) = documented_lines("image_build")
    offline_args = [
        "--network",
        "none",
        "--build-arg",
        f"BASE_IMAGE={engine.base_image()}",
    ]
    run(
        [*words(build_command, **{"quorumlab:local": name}), *offline_args],
        tmp_path / "project",
    )
    try:
        run(["docker", "run", "-d", "--name", name, name], ROOT)
        health_command = ["docker", "exec", name, "zkServer.sh", "status"]
        serving = lambda: not subprocess.run(health_command, check=False).returncode  # noqa: E731
        wait_for(serving, "the server in the container")
        for line in documented_lines("image_tools"):
            tool_args = words(line, HOST="localhost", PORT=2181)
            run(["docker", "exec", name, *tool_args], ROOT)
    finally:
        run(["docker", "rm", "-fv", name], ROOT)
        run(["docker", "rmi", name], ROOT)


@pytest.mark.interop
@pytest.mark.parametrize("line", documented_lines("java"))
def test_documented_command_starts_a_java_server(line, cli):
    cli.up()
    assert "Java" in labctl(cli, line)


def test_server_starts_from_a_config_file(tmp_path):
    (line,) = documented_lines("server")

    def launch(config):
        return [sys.executable, *words(line, **{"zoo.cfg": config})[1:]]

    with Ensemble(tmp_path, [launch]) as ensemble:
        assert ensemble.start_alone().mode() == "standalone"


@pytest.mark.pypy
def test_server_starts_on_pypy(tmp_path):
    (line,) = documented_lines("server_on_pypy")

    def launch(config):
        return [pypy.PYTHON, *words(line, **{"zoo.cfg": config})[1:]]

    with Ensemble(tmp_path, [launch]) as ensemble:
        assert ensemble.start_alone().mode() == "standalone"


@pytest.mark.parametrize("suffix", [".md", ".zh.md"])
def test_recipe_runs_on_real_servers_with_kazoo(suffix, cli, tmp_path):
    (source,) = examples.blocks(f"docs/course/15-write-recipes{suffix}", "python")
    source = source.replace(":2181", f":{cli.base_port}")
    cli.up()
    run(["labctl", "code", "new", "lock"], tmp_path, cli.environment)
    assert run(["python", "-c", source], tmp_path) == "working\n"


@contextmanager
def run_in_background(command, cli, folder):
    """Run a command that does not exit; yield a function that reads its output."""
    log = cli.home.parent / "output.txt"
    with log.open("w") as output:
        process = subprocess.Popen(
            command,
            cwd=folder,
            env=with_venv_on_path(cli.environment),
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
        )

    def read():
        assert process.poll() is None, log.read_text("utf-8")
        return log.read_text("utf-8")

    try:
        yield read
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
        process.wait()


@pytest.mark.parametrize("line", documented_lines("following"))
def test_documented_follow_mode_command_prints_new_events(line, cli, tmp_path):
    cli.up()
    with run_in_background(words(line), cli, tmp_path) as output:
        wait_for(output, "the first lines")
        before = len(output())
        cli.ok("kill", "1")
        wait_for(lambda: len(output()) > before, "lines about the kill")


def fetch_served_page(line, cli, folder):
    """Start a documented server on a loopback port of this test; return its page."""
    port = cli.base_port + 390
    command = words(line, **{"0.0.0.0": "127.0.0.1"})
    if command[0] == "make":
        command.append(f"ARGS=--port {port}")
    else:
        command += ["--port", str(port)]
    address = f"http://127.0.0.1:{port}"
    with run_in_background(command, cli, folder) as output:
        wait_for(lambda: address in output(), "the link", output, within_s=600)
        link = next(word for word in output().split() if word.startswith(address))
        with build_opener(HTTPCookieProcessor()).open(link, timeout=60) as response:
            return response.read().decode()


@pytest.mark.parametrize("line", documented_lines("web"))
def test_web_command_serves_a_page(line, cli, tmp_path):
    cli.up()
    assert "<html" in fetch_served_page(line, cli, tmp_path)


@pytest.mark.full
@pytest.mark.long(in_full=["make site"])
@pytest.mark.site
@pytest.mark.parametrize("line", documented_lines("site_served"))
def test_site_is_served_by_the_documented_command(line, cli):
    assert "<html" in fetch_served_page(line, cli, ROOT)


@pytest.mark.full
@pytest.mark.long(in_full=["labctl site lab.html"])
@pytest.mark.site
@pytest.mark.parametrize("line", documented_lines("site_written"))
def test_site_is_written_by_the_documented_command(line, cli, tmp_path):
    for name in ("folder", "exercises"):
        (tmp_path / name).mkdir()
        run(["labctl", "ex", "new", "ours"], tmp_path / name, cli.environment)
    command = words(line)
    run(command, tmp_path, cli.environment)
    target = tmp_path / command[2]
    page = target if target.is_file() else target / "index.html"
    assert "<html" in page.read_text("utf-8")


@pytest.mark.long
@pytest.mark.site
def test_site_is_usable_from_a_plain_web_server(cli, tmp_path):
    site, port = tmp_path / "site", cli.base_port + 390
    cli.ok("site", str(site))
    command = [*documented_command("site_folder"), "--bind", "127.0.0.1", str(port)]
    with run_in_background(command, cli, site) as output:
        wait_for(lambda: "Serving HTTP" in output(), "the web server")
        with open_reader("chromium", tmp_path) as reader:
            reader.visit(f"http://127.0.0.1:{port}/#seed=1&do=up")
            reader.type("status")
            assert says(reader.output, "verdict.yes", leader=2)


def test_documented_play_command_runs_to_completion(cli):
    """`play` starts real servers, so it must not run inside pytest's process."""
    (line,) = documented_lines("tour")
    output = cli.ok(
        *words(line)[1:], "--answer", "n3", "--base-port", str(cli.base_port)
    )
    assert says(output, "play.right", said=3, leader=3)
