"""The Kubernetes runtime, tested against a strict fake API server.

The pods are real node processes. Requests beyond the documented role are rejected.
"""

import re
from collections.abc import Iterator
from pathlib import Path
from shutil import rmtree

import pytest

from labctl.base.i18n.quoting import join_command
from node.system.packages import install_command
from tests.docs.examples import documented_lines, words
from tests.support.kubernetes.role import documented_role
from tests.support.kubernetes.server import ApiServer, api_server
from tests.support.messages import pattern_of, says, wording
from tools.harness.kazoos import connected
from tools.harness.labs import ROOT, Cli

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


@pytest.fixture
def server(cli: Cli, tmp_path: Path) -> Iterator[ApiServer]:
    with api_server(tmp_path, documented_role()["rules"]) as api:
        cli.runtime = "kubernetes"
        cli.environment["KUBECONFIG"] = str(tmp_path / "config")
        yield api
        cli.end()  # while there is a cluster to remove it from
    assert api.violations == []


@pytest.mark.full
def test_kubernetes_lab_supports_faults_and_leaves_no_resources(
    cli: Cli, server: ApiServer
) -> None:
    export_args, up_args = (words(line)[1:] for line in documented_lines("kubernetes"))
    variable, image = export_args[0].split("=")
    cli.environment[variable] = image
    story = " ".join(cli.ok(*up_args, "--base-port", str(cli.base_port)).split())
    assert says(story, "cluster.at", place="school", namespace="class")
    assert f"n2 {wording('short.LeaderEstablished', epoch=1)}" in story
    peer = "server.2=quorumlab-default-2.quorumlab-default-peers:2888:3888"
    assert peer in cli.ok("config", "1")
    with connected(str(cli.status()["connection"])) as client:
        client.create("/kept", b"through two pods")
        assert says(cli.ok("kill", "leader"), "verdict.yes", leader=3)
        assert client.retry(client.get, "/kept")[0] == b"through two pods"
    assert cli.status()["nodes"][1]["state"] == "DOWN", "nobody starts it again"
    assert says(cli.ok("why", "leader"), "short.why.leads", sid=3)
    assert "n2" in cli.ok("wipe", "2", "--yes")
    rmtree(cli.home / "labs" / "default")  # what the cluster knows suffices
    assert says(cli.up(), "up.missing", nodes="n2")
    assert says(
        cli.ok("partition", "3 / rest"), "side.mute", part="n3", have=1, voters=3
    )
    assert cli.status()["leader"] == 2
    cli.ok("heal", "--all")
    assert "PAUSED" in cli.ok("pause", "1") + cli.ok("status")
    cli.ok("resume", "1")
    assert says(cli.ok("restart", "all", "--rolling"), "short.was.LEADING")
    assert all(node["serving"] for node in cli.status()["nodes"])
    assert "n1" in cli.ok("log")
    assert cli.run("cut", "1-2", "--real").returncode == 2
    cli.ok("down", "--yes")
    assert server.names() == []
    assert server.used_permissions == {
        (resource, verb)
        for rule in documented_role()["rules"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
    }, "the role allows what is needed, and no more"
    assert documented_role() == documented_role("kubernetes.zh.md")


def test_cluster_errors_are_one_line_and_rolled_back(
    cli: Cli, server: ApiServer, tmp_path: Path
) -> None:
    def refused(code: int, pattern: str, *words: str, **kwargs: str) -> None:
        options = ("--runtime", "kubernetes", "--base-port", str(cli.base_port))
        process = cli.run("up", *options, *words, **kwargs)
        assert (process.returncode, process.stderr.count("✗")) == (code, 1), (
            process.stderr
        )
        assert re.search(pattern, process.stderr)
        assert server.names() == []
        assert not [*cli.home.glob("labs/*/lab.json")]

    refused(2, pattern_of("cluster.static"), "--dynamic")
    refused(3, pattern_of("cluster.none"), KUBECONFIG=str(tmp_path / "none"))
    refused(3, "nowhere/node: pull access denied", LABCTL_IMAGE="nowhere/node")
    (services_rule,) = (rule for rule in server.role if "services" in rule["resources"])
    services_rule["verbs"].remove("create")
    refused(3, "cannot create services")


def test_missing_kubernetes_library_suggests_pip_install(
    cli: Cli, tmp_path: Path
) -> None:
    (tmp_path / "kubernetes.py").write_text("raise ImportError")
    cli.environment["PYTHONPATH"] = f"{tmp_path}:{ROOT}"
    up_process = cli.popen("up", "--runtime", "kubernetes")
    assert (
        join_command(install_command("kubernetes>=37")) in up_process.communicate()[1]
    )
    assert up_process.returncode == 3


@pytest.mark.parametrize(
    ("kind", "name"),
    [
        ("pods", "quorumlab-default-2"),
        ("services", "quorumlab-default-peers"),
        ("persistentvolumeclaims", "data-quorumlab-default-2"),
    ],
)
def test_up_does_not_take_over_an_object_of_the_user(cli, server, kind, name):
    server.objects[kind, name] = {"metadata": {"name": name, "labels": {}}}
    result = cli.run("up", "--runtime", "kubernetes", "--base-port", str(cli.base_port))
    assert (result.returncode, name in result.stderr) == (5, True), result.stderr
    assert server.objects == {(kind, name): {"metadata": {"name": name, "labels": {}}}}
