"""Java servers in a lab: `--impl`, and the commands that work with them."""

import json
import re
import shutil
import subprocess

import pytest

from labctl.core.runtimes.java import container, distribution
from tests.docker.engine import base_image
from tests.e2e.client_reconfigs import follow_a_clients_changes, own_files
from tests.interop.workload import servers
from tests.support.messages import pattern_of, says, wording
from tools.harness.java import classpath
from tools.harness.kazoos import connected

pytestmark = [pytest.mark.interop, pytest.mark.slow]


@pytest.fixture
def short_timeouts(tmp_path):
    """Return `up` options for a lab that detects a silent peer in three seconds."""
    file = tmp_path / "lab.yaml"
    settings = "{tickTime: 500, initLimit: 40, syncLimit: 6}"
    file.write_text(f"apiVersion: labctl/v1\nkind: Lab\nsettings: {settings}\n")
    return "-f", str(file)


def states(cli):
    return [node["state"] for node in cli.status()["nodes"]]


def test_up_why_logs_and_partition_work_with_a_java_leader(cli, short_timeouts):
    assert "LEADING" in cli.up("--impl", "2=java", *short_timeouts)
    assert servers(cli) == ["python", "java", "python"]
    assert "n1, n2" in cli.ok("why", "2")
    assert "org.apache.zookeeper" in cli.ok("logs", "2")
    assert says(cli.ok("partition", "2", "/", "rest"), "verdict.yes", leader=3)
    assert states(cli) == ["FOLLOWING", "LOOKING", "LEADING"]
    assert cli.status()["faults"][0]["links"] == ["1>2", "2>1", "2>3", "3>2"]
    assert cli.run("swap", "1", "--impl", "java").returncode == 5
    cli.ok("heal", "--all")
    story = cli.ok("pause", "2", "--detail=story")
    assert says(story, "LearnerLost", kind=wording("word.follower"), sid=2)
    cli.ok("resume", "2")
    cli.ok("kill", "2")
    assert says(cli.ok("start", "2", "--detail=story"), "SyncPlanned", sid=2)
    assert states(cli) == ["FOLLOWING", "FOLLOWING", "LEADING"]


@pytest.mark.full
def test_java_server_with_different_data_is_reported(cli):
    cli.up("--impl", "java")
    cli.ok("do", "create /old 1")
    cli.ok("stop", "1")
    cli.ok("wipe", "2,3", "--out-of-model")
    cli.ok("start", "2", "3")
    cli.ok("do", "create /new 1")
    cli.ok("start", "1")
    cli.ok("do", "--node", "1", "create /more 1")
    assert cli.status()["diverged"] == [{"node": 1, "zxid": "0x100000004"}]
    assert says(cli.ok("why", "1"), "diverged", sid=1)
    comparison = json.loads(cli.run("tree", "--diff", "1", "3", "--json").stdout)
    assert comparison["diverged"] == ["/new", "/old"]
    cli.ok("wipe", "1")
    cli.ok("start", "1")
    assert cli.status()["diverged"] == []


def test_commands_on_an_all_java_lab_work_or_fail_in_one_line(cli):
    cli.up("--impl", "java")
    for line in (
        "partition 1 / rest",
        "hold 2->1",
        "delay 2->1 100ms",
        "crash 2",
        "clock 2 +30s",
        "disk 2 --fsync-delay 100ms",
        "step",
        "chaos --seed 7",
    ):
        result = cli.run(*line.split())
        assert result.returncode == 2, line
        (reason,) = result.stderr.splitlines()
        assert any(says(reason, f"java.{key}") for key in ("cannot", "cut", "chaos"))
    assert not cli.status()["faults"]
    with connected(cli.status()["connection"]) as client:
        client.create("/mine", ephemeral=True)
        (session,) = json.loads(cli.ok("sessions", "-o", "json"))["sessions"]
        assert (session["ephemerals"], session["timeout_ms"]) == (["/mine"], 40_000)
    story = cli.ok("kill", "leader", "--detail=story")
    assert story.count(wording("LeaderLost", leader=2)) == 2
    assert says(story, "outcome.new", old_epoch=1, epoch=2)
    assert "SIGKILL" in cli.ok("why", "leader")


def test_reconfig_works_on_java_servers(cli):
    cli.up("--impl", "java", "--dynamic")
    cli.ok("add", "4")
    cli.ok("swap", "4", "--impl", "java")
    cli.ok("remove", "leader")
    assert sorted(states(cli)) == ["FOLLOWING", "FOLLOWING", "LEADING"]


@pytest.mark.full
def test_java_lab_follows_a_clients_reconfigs(cli, tmp_path):
    cli.ok(*own_files(cli, tmp_path, skips_acls=True), "--impl", "java")
    follow_a_clients_changes(cli)


def test_compare_finds_only_the_known_differences(cli):
    words = ("conf/java/basics.txt", "--base-port", str(cli.base_port))
    process = cli.run("compare", *words, "--strict", "-o", "json")
    assert process.returncode == 1, process.stderr
    report = json.loads(process.stdout)
    assert report["compared"] == {"answer": 17, "events": 2, "tree": 24}
    assert [
        (submission["kind"], submission["place"])
        for submission in report["differences"]
    ] == [
        ("events", "6: create /shop/pear 1"),
        ("answer", "11: ls /shop"),
        ("events", "14: set /shop/pear 3 0"),
    ]
    assert not list(cli.home.glob("labs/*/lab.json"))


def test_exercise_of_finding_the_java_node_is_solvable(cli):
    cli.ok("ex", "lint", "which-is-java", "--real")


@pytest.fixture
def java_image(tmp_path):
    """An image with Debian's ZooKeeper and JVM, laid out like the official one."""
    root = tmp_path / "image"
    java_home = distribution.find_jvm().parents[1]
    unused = shutil.ignore_patterns("jmods", "legal", "man", "src.zip", "docs")
    shutil.copytree(
        java_home, root / "jvm", ignore=unused, ignore_dangling_symlinks=True
    )
    shutil.copy(container.cpp_library(), root / "jvm/lib")
    (root / "lib").mkdir()
    for jar in classpath().split(":"):
        shutil.copy(jar, root / "lib")
    (root / "Dockerfile").write_text(
        f"FROM {base_image()}\nCOPY jvm /jvm\nCOPY lib /apache-zookeeper-3.8-bin/lib\n"
        "ENV PATH=/jvm/bin:$PATH LD_LIBRARY_PATH=/jvm/lib\n"
    )
    name = "quorumlab-test-java:local"
    subprocess.check_output(["docker", "build", "-q", "-t", name, root])
    shutil.rmtree(root)
    yield name
    subprocess.check_output(["docker", "rmi", "-f", name])


@pytest.mark.full
@pytest.mark.docker
def test_two_java_servers_in_containers_can_be_partitioned(
    java_image, cli, short_timeouts
):
    cli.runtime = "docker"
    cli.up("--impl", "1=java", "--impl", f"2=java:{java_image}", *short_timeouts)
    assert servers(cli) == ["java", "java", "python"]
    cli.ok("do", "create /kept yes")
    assert says(cli.ok("partition", "2", "/", "rest"), "short.LeaderEstablished")
    assert states(cli)[1] == "LOOKING"
    cli.ok("heal", "--all")
    story = cli.ok("swap", "2", "--impl", "python")
    assert re.search(pattern_of("short.Recovered.why") + r"\s*0x1", story)
    assert servers(cli) == ["java", "python", "python"]
    assert "kept = yes" in cli.ok("tree", "--node", "2")
    assert "FOLLOWING" in cli.ok("why", "1")
