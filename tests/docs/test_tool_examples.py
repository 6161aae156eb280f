"""Checks what the pages say about Docker, Podman, Helm and apt, by running them."""

import json
import os
import platform
import re
import shlex
import subprocess
import sysconfig
from contextlib import ExitStack
from shutil import which

import pytest
import yaml

from tests.docker import engine
from tests.docker.checkout import base_with_pip, fresh_checkout
from tests.docker.own_engine import DisposableEngine, host_bridge
from tests.docker.test_own_compose_file import official
from tests.docs.examples import documented_command, documented_lines, words
from tests.docs.shell import installed, run, with_venv_on_path
from tests.support.messages import pattern_of, says, wording
from tools.harness.pages import ROOT
from tools.harness.waiting import wait_for

pytestmark = pytest.mark.slow

SERVERS = " ".join(f"server.{n}=zoo{n}:2888:3888;2181" for n in (1, 2, 3))


@pytest.fixture(scope="module")
def image():
    return engine.build()


@pytest.fixture
def container(image):
    """A container whose server is serving."""
    name = run(["docker", "run", "-d", image], ROOT).strip()
    health_command = ["docker", "exec", name, "zkServer.sh", "status"]
    try:
        wait_for(
            lambda: not subprocess.call(health_command), "the server in the container"
        )
        yield name
    finally:
        run(["docker", "rm", "-fv", name], ROOT)


def report(cli, command, text):
    """Pipe text into `labctl doctor` or `labctl read`, and return its JSON."""
    result = subprocess.run(
        ["labctl", command, "-", "-o", "json"],
        env=with_venv_on_path(cli.environment),
        input=text,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.stdout, result.stderr
    return json.loads(result.stdout)


def findings(cli, text):
    return {finding["key"] for finding in report(cli, "doctor", text)["findings"]}


@pytest.mark.docker
def test_docker_cp_does_not_give_its_copies_to_the_server(container, tmp_path):
    (tmp_path / "backup").mkdir()
    run([*documented_command("docker_cp"), "backup", f"{container}:/data"], tmp_path)
    owners = ["stat", "-c", "%u", "/proc/1", "/data/backup"]
    server, copy = map(int, run(["docker", "exec", container, *owners], ROOT).split())
    assert server == 1000
    assert copy in (0, os.getuid())


@pytest.mark.docker
def test_read_recognizes_the_timestamps_of_docker_logs(container, cli):
    command = [*documented_command("docker_logs"), container]
    log = subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)
    result = report(cli, "read", log)
    assert list(result["layout"]) == ["docker-t › zookeeper"]
    assert "reads-config" in [line["key"] for line in result["lines"]]


@pytest.mark.docker
def test_doctor_predicts_the_failure_of_a_docker_run_in_a_unit(image, cli):
    options = ["--rm", "-e", "ZOO_MY_ID=4", "-e", f"ZOO_SERVERS={SERVERS}", image]
    command = [*documented_command("docker_run"), *options]
    unit = f"[Service]\nExecStart={shlex.join(command)}\n"
    assert "my-id-not-listed" in findings(cli, unit)
    assert "my-id-not-listed" not in findings(cli, unit.replace("_ID=4", "_ID=3"))
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 2
    assert "ZOO_SERVERS has no server.4" in result.stderr


@pytest.mark.docker
@pytest.mark.engine
@pytest.mark.full
def test_saved_image_is_loaded_on_another_host(image, tmp_path):
    load, save = map(words, documented_lines("image_transfer"))
    with ExitStack() as cleanup:
        cleanup.enter_context(host_bridge())
        host = DisposableEngine(tmp_path)
        cleanup.callback(host.end)
        host.start()
        run([*save, "-o", "image.tar", image], tmp_path)
        run(
            [*load, "-i", "image.tar"], tmp_path, os.environ | {"DOCKER_HOST": host.url}
        )
        assert host.docker("images", "--format", "{{.Repository}}:{{.Tag}}") == image


_HELM_TEMPLATE = """
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Chart.Name }}
spec:
  replicas: 1
  template:
    spec:
      containers:
      - name: zookeeper
        image: zookeeper:3.9
        env:
        - {name: ZOO_MY_ID, value: {{ .Values.id | quote }} }
        - {name: ZOO_SERVERS, value: {{ .Values.servers | quote }} }
"""


def test_doctor_finds_a_wrong_value_in_a_rendered_helm_chart(cli, tmp_path):
    (tmp_path / "Chart.yaml").write_text("apiVersion: v2\nname: zoo\nversion: 1.0.0\n")
    (tmp_path / "values.yaml").write_text(f"servers: {SERVERS}\n")
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates/zoo.yaml").write_text(_HELM_TEMPLATE)
    program, *arguments = documented_command("helm")
    command = [installed("kubernetes-helm") / program, *arguments, ".", "--set"]
    assert "my-id-not-listed" in findings(cli, run([*command, "id=4"], tmp_path))
    assert "my-id-not-listed" not in findings(cli, run([*command, "id=3"], tmp_path))


# Its own /run, network and processes, so that nothing outlives the script.
_UNSHARE = "unshare --mount --net --pid --mount-proc --fork --kill-child".split()
_PODMAN_CONFIG = {
    "CONTAINERS_CONF": """
        [network]
        network_backend = "netavark"
        network_config_dir = "/run/networks"
    """,
    "CONTAINERS_STORAGE_CONF": """
        [storage]
        driver = "overlay"
        graphroot = "/run/images"
        runroot = "/run/containers"
    """,
}
_START_PODMAN = """
mount -t tmpfs none /run
ip link set lo up
# A lookup on the machine's name server would hang here. This address refuses at once.
ip address add 192.0.2.53/32 dev lo
echo 0 >/proc/sys/net/ipv4/icmp_ratelimit
echo "nameserver 192.0.2.53" >/run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
podman load -i image.tar
{service} &
until [ -S /run/podman/podman.sock ]; do kill -0 $!; sleep 0.1; done
export DOCKER_HOST=unix:///run/podman/podman.sock
"""
_PODMAN_SCRIPT = """
labctl up --runtime docker
podman ps --format "running {{{{.Names}}}}"
labctl cut 1 --real --brief
labctl fault ls
labctl heal --all --brief
labctl cut 1-3 --real --brief
labctl heal --all --brief
labctl wait synced
labctl limit 1 --cpus 0.5 2>&1 || labctl fault ls
labctl kill leader
labctl start down
labctl kill 1,3
labctl start down
labctl stop 1,3
network=quorumlab-$LABCTL_LAB
podman run -d --name app --network "$network" {base} sleep 600
labctl down --yes
podman ps --format "still running: {{{{.Names}}}}"
podman network exists "$network" || echo "the network is gone"
env -u LABCTL_LAB labctl prune --dry-run
cp {counter} ada.py
labctl grade ada.py --run-code --format csv
"""


@pytest.mark.full
@pytest.mark.docker
@pytest.mark.engine
@pytest.mark.skipif(not which("podman"), reason="podman is not installed")
def test_lab_runs_on_podman(cli, tmp_path):
    (service,) = documented_lines("podman")
    run(["docker", "save", "-o", "image.tar", engine.base_image()], tmp_path)
    for name, text in _PODMAN_CONFIG.items():
        (tmp_path / name).write_text(text)
        cli.environment[name] = str(tmp_path / name)
    counter = ROOT / "tests/data/recipes/wrong/counter-no-retry.txt"
    script = _START_PODMAN.format(service=service)
    script += _PODMAN_SCRIPT.format(base=engine.base_image(), counter=counter)
    output = run([*_UNSHARE, "bash", "-ec", script], tmp_path, cli.environment)
    assert output.count("running quorumlab-") == 3
    assert "ada.py,ada,write-recipes,1," in output
    assert f"f1: {wording('unplug.set', nodes='n1')}" in output
    assert output.count(wording("heal.whole")) == 2
    if refusal := re.search(pattern_of("real.no-limits"), output):  # Podman 4.3
        assert says(output[refusal.end() :], "fault.none")
    assert says(output, "verdict.yes", leader=3)
    assert len(re.findall(pattern_of("outcome.none", have=1, voters=3), output)) == 2
    ending = f"still running: app\nthe network is gone\n{wording('prune.nothing')}"
    assert ending in output


_COMPOSE_ON_PODMAN_SCRIPT = """
{compose} -p p up -d --no-build
labctl wait synced
labctl status
labctl kill leader
labctl start down
podman network disconnect p_back "$(podman ps -q -f name=beta)"
labctl heal net-n7
labctl wait synced
labctl down --yes 2>&1 || true
"""


@pytest.mark.full
@pytest.mark.docker
@pytest.mark.compose
@pytest.mark.engine
@pytest.mark.skipif(not which("podman"), reason="podman is not installed")
def test_compose_project_is_a_lab_on_podman(cli, tmp_path):
    (service,) = documented_lines("podman")
    image = engine.build()
    run(["docker", "save", "-o", "image.tar", image], tmp_path)
    document = official(image)
    for server in document["services"].values():
        server["environment"]["QUORUMLAB_LAB"] = cli.environment["LABCTL_LAB"]
    (tmp_path / "docker-compose.yml").write_text(yaml.safe_dump(document))
    for name, text in _PODMAN_CONFIG.items():
        (tmp_path / name).write_text(text)
        cli.environment[name] = str(tmp_path / name)
    compose = shlex.join(engine.compose())
    script = _START_PODMAN.format(service=service)
    script += _COMPOSE_ON_PODMAN_SCRIPT.format(compose=compose)
    output = run([*_UNSHARE, "bash", "-ec", script], tmp_path, cli.environment)
    assert "n4 alpha, n7 beta, n20 gamma" in output
    assert says(output, "short.LeaderEstablished")
    assert says(output, "compose.down", project="p")


@pytest.mark.full
@pytest.mark.docker
@pytest.mark.engine
@pytest.mark.skipif(not which("podman"), reason="podman is not installed")
def test_podman_builds_the_image_without_a_wheels_folder(tmp_path):
    fresh_checkout(tmp_path / "checkout")
    with base_with_pip(tmp_path / "base") as base:
        run(["docker", "save", "-o", "image.tar", base], tmp_path)
    environment = dict(os.environ)
    for name, text in _PODMAN_CONFIG.items():
        (tmp_path / name).write_text(text)
        environment[name] = str(tmp_path / name)
    script = f"""
        mount -t tmpfs none /run
        podman load -i image.tar
        podman build --network none --build-arg BASE_IMAGE={base} -t built checkout
        podman run --rm --network none --entrypoint ls built /opt/quorumlab/lib
    """
    output = run([*_UNSHARE, "bash", "-ec", script], tmp_path, environment)
    assert "h11" in output.splitlines()


@pytest.fixture
def bare_debian(tmp_path):
    """An image of this machine's Debian release, with only apt and Python."""
    suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
    contents = ["--variant=apt", "--include=python3"]
    run(["mmdebstrap", *contents, suite, "debian.tar"], tmp_path)
    image = run(["docker", "import", "debian.tar"], tmp_path).strip()
    yield image
    run(["docker", "rmi", image], tmp_path)


@pytest.mark.long
@pytest.mark.docker
@pytest.mark.skipif(not which("mmdebstrap"), reason="mmdebstrap is not installed")
def test_apt_provides_java_servers_on_a_bare_debian(bare_debian, cli):
    """The container uses this machine's network, to reach the package mirror."""
    (line,) = documented_lines("apt")
    script = f"""
        apt update
        {line} --yes
        python3 -m labctl up --impl java --base-port {cli.base_port}
        python3 -m labctl status -o json
    """
    path = f"PYTHONPATH={ROOT}:{sysconfig.get_path('purelib')}"
    options = ["--rm", "--network", "host", "-v", f"{ROOT}:{ROOT}:ro", "-e", path]
    output = run(["docker", "run", *options, bare_debian, "bash", "-ec", script], ROOT)
    status = json.loads(output.splitlines()[-1])
    assert status["quorum"]
    assert [node["impl"] for node in status["nodes"]] == ["java"] * 3
