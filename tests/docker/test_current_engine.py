"""Runs the main container tests on a current Docker with the containerd image store."""

import re
import sys
from shutil import which

import pytest

from labctl.core.config.config_files import IMAGE
from tests.docker.checkout import fresh_checkout
from tests.docker.own_engine import machine_lock
from tests.docker.silent_network import REGISTRY
from tests.docs.examples import documented_lines
from tests.docs.shell import clean_environment, installed, run
from tests.support.messages import pattern_of, says, wording
from tests.support.swarm import own_swarm
from tools.harness.pages import ROOT

pytestmark = [
    pytest.mark.docker,
    pytest.mark.engine,
    pytest.mark.full,
    pytest.mark.skipif(not which("mmdebstrap"), reason="needs mmdebstrap"),
]


def current_docker():
    with machine_lock("quorumlab-install"):
        run(["make", ".venv/current-docker/ready"], ROOT, clean_environment())
    return ROOT / ".venv/current-docker/usr"


def run_with_current_engine(*command):
    current_docker()
    return run(["tests/docker/current-engine", *command], ROOT, clean_environment())


def test_engine_is_current_and_uses_the_containerd_image_store():
    fields = "{{.ServerVersion}} {{.DriverStatus}}"
    info = run_with_current_engine("docker", "info", "--format", fields)
    assert int(info.partition(".")[0]) >= 28
    assert "io.containerd.snapshotter" in info


@pytest.mark.long(in_full=["lab"])
@pytest.mark.parametrize(
    "paths",
    [
        ["tests/e2e/test_up_kill_start_docker.py", "tests/e2e/test_real_faults.py"],
        ["tests/e2e/test_leftovers_docker.py"],
        ["tests/docker/test_compose.py"],
        ["tests/docker/test_own_compose_file.py"],
        ["tests/docker/test_lab_image.py", "tests/docker/test_pull.py"],
        ["tests/docker/test_docker_run.py", "tests/docker/test_container_advice.py"],
        ["tests/docker/test_settings_advice.py"],
        ["tests/labctl/classroom/test_code_container.py"],
    ],
    ids=[
        "lab",
        "prune",
        "compose",
        "own-compose",
        "image",
        "docker-run",
        "settings",
        "grade",
    ],
)
def test_container_tests_pass_on_a_current_engine(paths):
    for plugin in ("docker-buildx", "docker-compose"):
        installed(plugin)  # now: nothing can be downloaded beside that engine
    # This engine has its own /usr, so it cannot mount the machine's Java or Python.
    options = ("-q", "-k", "not java_container and not socket")
    output = run_with_current_engine(sys.executable, "-m", "pytest", *options, *paths)
    assert " passed" in output


@pytest.mark.parametrize(("setting", "builder"), [("", "BuildKit"), ("0", "classic")])
def test_first_up_uses_buildkit_unless_it_is_turned_off(setting, builder, tmp_path):
    script = f"""
        export DOCKER_BUILDKIT={setting} LABCTL_HOME={tmp_path}
        {sys.executable} -m labctl up --runtime docker && docker history {IMAGE}
    """
    output = run_with_current_engine("sh", "-c", script)
    assert ("buildkit.dockerfile" in output) == (builder == "BuildKit")


@pytest.mark.long(in_full=["manager"])
@pytest.mark.parametrize("current_host", [1, 2], ids=["manager", "worker"])
def test_advised_copy_of_the_image_works_between_image_stores(
    current_host, cli, image, tmp_path, monkeypatch
):
    with own_swarm(tmp_path, 2, {current_host: current_docker()}) as (manager, worker):
        manager.load(image)
        cli.runtime = "swarm"
        cli.environment |= {"DOCKER_HOST": manager.url, "LABCTL_IMAGE": image}
        hint = cli.run("up", "--runtime", "swarm", "--yes").stderr
        assert says(hint, "swarm.no-image.hint", host="host2")
        save = re.search(r"docker (save -o node\.tar \S+)", hint)[1]
        load = re.search(r"docker (load -i node\.tar)", hint)[1]
        monkeypatch.chdir(tmp_path)
        manager.docker(*save.split())
        worker.docker(*load.split())
        assert worker.docker("images", "-q") not in manager.docker("images", "-q")

        assert not says(cli.up(), "code.mixed")
        assert "host2: n2" in cli.ok("status")
        cli.ok("stop", "2")
        assert says(cli.ok("start", "2"), "verdict.yes", have=3, voters=3)
        assert not says(cli.ok("down", "--yes"), "swarm.left")


def test_offline_steps_never_ask_a_registry_or_a_package_index(tmp_path):
    checkout = fresh_checkout(tmp_path / "checkout")
    (download,) = documented_lines("install_offline")
    download_for_image, compose_up = documented_lines("compose_offline")
    run(["sh", "-ec", f"{download}; {download_for_image}"], checkout)
    base = f"{REGISTRY}/python:3.14-slim"
    save, load = documented_lines("image_offline")[-2:]

    def on_a_new_machine(*steps):
        script = "\n".join([f"cd {checkout}", *steps]).replace("python:3.14-slim", base)
        variables = f"BASE_IMAGE={base}", f"LABCTL_HOME={tmp_path}/home"
        offline = sys.executable, "-m", "tests.docker.silent_network"
        return run_with_current_engine(
            "env", *variables, *offline, "sh", "-exc", script
        )

    tag = "docker tag quorumlab-base:local python:3.14-slim"
    on_a_new_machine(tag, "make up", save, "make down", "rm -r .venv")
    output = on_a_new_machine(
        "docker rmi quorumlab-base:local",
        load,
        "make up",
        ".venv/bin/labctl kill 2",
        "echo '# an edit' >>node/rules.py",
        ".venv/bin/labctl start 2",
        "make down",
        compose_up,
        ".venv/bin/labctl wait quorum",
    )
    before_edit, after_edit = re.split(
        pattern_of("docker.rebuilding"), output, maxsplit=1
    )
    assert says(before_edit, "plan.start", servers=3, where=wording("plan.in.docker"))
    assert not says(before_edit, "docker.building")
    assert says(before_edit, "verdict.yes", leader=3, epoch=2)
    assert says(after_edit, "verdict.yes", have=3, voters=3)
