"""A lab on a real Kubernetes cluster."""

import json
from collections.abc import Iterator
from pathlib import Path
from shutil import rmtree

import pytest

from labctl.core.config.config_files import IMAGE
from tests.docker import engine
from tests.docs.examples import documented_command
from tests.support.kubernetes.own_cluster import kubectl, own_cluster, replace_disks
from tests.support.kubernetes.role import documented_role
from tests.support.messages import says, wording
from tools.harness.kazoos import connected
from tools.harness.labs import Cli

pytestmark = [
    pytest.mark.docker,
    pytest.mark.cluster,
    pytest.mark.slow,
]


@pytest.fixture
def cluster(cli: Cli, tmp_path: Path) -> Iterator[Path]:
    """Run a cluster in which `labctl` has only the documented role."""
    cli.runtime = "kubernetes"
    cli.environment["KUBECONFIG"] = str(tmp_path / "config")
    cli.environment["LABCTL_IMAGE"] = engine.IMAGE
    with own_cluster(tmp_path, documented_role()):
        replace_disks(tmp_path, "host1", count=8)
        yield tmp_path
        cli.end()  # while there is a cluster to remove it from


def assert_pod_log_is_read(cli: Cli, cluster: Path) -> None:
    """`labctl read` recognizes the prefix that kubectl puts before each line."""
    pod = kubectl(cluster, "get", "pods", "-o", "name").split()[0]
    log = cluster / "pod.log"
    log.write_text(kubectl(cluster, *documented_command("kubectl_logs")[1:], pod))
    report = json.loads(cli.run("read", str(log), "-o", "json").stdout)
    assert list(report["layout"]) == ["kubectl › zookeeper"]
    assert report["summary"]["transitions"] > 0


def test_lab_and_rendered_manifests_run_on_real_kubernetes(
    cli: Cli, cluster: Path
) -> None:
    assert says(cli.up("--observers", "1"), "verdict.yes", leader=2, epoch=1)
    with connected(str(cli.status()["connection"])) as client:
        client.create("/kept", b"through other pods")
        assert says(cli.ok("kill", "leader"), "verdict.yes", leader=3)
        assert client.retry(client.get, "/kept")[0] == b"through other pods"
    assert_pod_log_is_read(cli, cluster)
    cli.ok("wipe", "2", "--yes")
    rmtree(cli.home / "labs" / cli.environment["LABCTL_LAB"])
    assert says(cli.up(), "up.missing", nodes="n2")
    assert says(cli.ok("pause", "1"), "outcome.same")
    cli.ok("resume", "1")
    cli.ok("restart", "all", "--rolling")
    with connected(str(cli.status()["connection"]).split(",")[1]) as client:
        assert client.get("/kept")[0] == b"through other pods"
    leader = cli.status()["leader"]
    kubectl(
        cluster, "delete", "pod", f"quorumlab-{cli.environment['LABCTL_LAB']}-{leader}"
    )
    cli.ok("wait", "leader")
    answer, _, chain = cli.ok("why").partition(wording("short.why.chain"))
    assert says(answer, "outside.removed", sid=leader)
    assert says(chain, "NodeEnded.outside.removed")
    assert says(cli.ok("start", str(leader)), "verdict.yes", have=3, voters=3)
    cli.ok("render", "kubernetes", "-o", str(cluster))
    cli.ok("down", "--yes")
    resource_args = ("pods,services,pvc,networkpolicies", "-o", "name")
    assert kubectl(cluster, "get", *resource_args) == ""

    path = cluster / "kubernetes.yaml"
    path.write_text(path.read_text().replace(IMAGE, engine.IMAGE))
    kubectl(cluster, "apply", "-f", str(path))
    name = f"statefulset/quorumlab-{cli.environment['LABCTL_LAB']}"
    rollout_output = kubectl(cluster, "rollout", "status", "--timeout", "120s", name)
    assert "4 pods" in rollout_output, "each is ready, so it serves in a quorum"
