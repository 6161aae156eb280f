"""A lab on a real cluster of two hosts loses the host of its leader."""

import re
import shlex
from pathlib import Path

import pytest

from labctl.base.i18n.text import Text, pieces
from tests.docker import engine
from tests.support.kubernetes.own_cluster import kubectl, replace_disks
from tests.support.messages import pattern_of, says, wording
from tests.support.two_hosts import CLUSTERS, TwoHosts
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.docker, pytest.mark.full]
SILENT = pattern_of("host.silent", host="host2", nodes="n2")


def up_and_cut(cli: Cli, hosts: TwoHosts) -> None:
    assert says(cli.up(), "verdict.yes", leader=2)
    assert "host1: n1 n3 · host2: n2" in cli.ok("status")
    hosts.set_link_state("down")


def await_silence(cli: Cli) -> None:
    wait_for(lambda: re.search(SILENT, cli.run("status").stderr), "host2 is missed")


def assert_election_is_narrated(cli: Cli, hosts: TwoHosts) -> None:
    assert says(cli.up(), "verdict.yes", leader=2)
    with cli.popen("watch") as watch:
        try:
            assert says(watch.stdout.readline(), "watch.head")
            hosts.set_link_state("down")
            awaited = {
                pattern_of("short.LeaderEstablished", epoch=2),
                pattern_of("FaultSet.host.why", host="host2"),
            }
            for line in watch.stdout:
                awaited = {text for text in awaited if not re.search(text, line)}
                if not awaited:
                    return
            pytest.fail(watch.stderr.read())
        finally:
            watch.kill()


def assert_commands_go_on(cli: Cli) -> None:
    for command in ("status", "logs all", "log", "do 'create /kept 1'", "up"):
        result = cli.run(*shlex.split(command))
        assert result.returncode == 0, result
        assert len(re.findall(SILENT, result.stderr)) == 1, result
    answer = cli.ok("why")
    assert says(answer, "short.why.leads", sid=3)
    assert says(answer, "outside.silent-host", sid=2, host="host2")
    assert not says(answer, "why.absent.DOWN")
    assert not says(answer, "short.why.absent")
    result = cli.run("start", "down", "--yes")
    assert result.returncode == 5, result
    assert any(says(result.stderr, key, sid=2) for key in ("host.stuck", "host.pinned"))


def bring_back(cli: Cli, hosts: TwoHosts) -> None:
    """Reconnect host2; the swarm then restarts its server, and Kubernetes does not."""
    old_boot = cli.status()["nodes"][1]["boot"] if cli.runtime == "swarm" else None

    def has_returned() -> bool:
        node = cli.status()["nodes"][1]
        return node["serving"] and node["boot"] != old_boot

    hosts.set_link_state("up")
    wait_for(has_returned, "n2 serves again")


@pytest.mark.parametrize("two_hosts", CLUSTERS, indirect=True)
def test_lab_survives_losing_the_host_of_its_leader(
    two_hosts: TwoHosts, cli: Cli, tmp_path: Path
) -> None:
    two_hosts.renew_disks()
    assert_election_is_narrated(cli, two_hosts)
    assert_commands_go_on(cli)
    bring_back(cli, two_hosts)
    assert "/kept = 1" in cli.ok("do", "--node", "2", "get /kept")
    output = cli.ok("down", "--yes")
    assert not says(output, "swarm.left")
    assert not says(output, "cluster.forced")
    assert two_hosts.leftovers() == []
    story = cli.ok("replay", "latest", "--detail", "story")
    silent = wording("FaultSet.host.why", host="host2")
    back = wording("FaultHealed.host.why", host="host2")
    assert story.index(silent) < story.index(back)
    if cli.runtime == "swarm":
        assert_volume_is_left_on_a_silent_worker(cli, two_hosts)
        assert_new_lab_does_not_inherit_a_left_volume(cli, two_hosts)
        assert_missing_image_is_named(cli, two_hosts)
    else:
        assert_pod_is_forced_off_a_silent_host(cli, two_hosts, tmp_path)
        assert_shared_volume_moves(cli, two_hosts, tmp_path)


def assert_volume_is_left_on_a_silent_worker(cli: Cli, hosts: TwoHosts) -> None:
    up_and_cut(cli, hosts)  # `down` begins before the swarm has noticed
    output = cli.ok("down", "--yes", "-v")
    assert f"{wording('label.stopped')}  n1, n3\n" in output
    assert says(output, "swarm.left", host="host2", nodes="n2")
    (command,) = re.findall(r"docker (volume rm .*)", output)
    hosts.set_link_state("up")
    wait_for(lambda: len(hosts.leftovers()) == 1, "only n2's volume is left")
    hosts.docker_on_host2(*command.split())
    assert hosts.leftovers() == []


def assert_new_lab_does_not_inherit_a_left_volume(cli: Cli, hosts: TwoHosts) -> None:
    cli.up()
    cli.ok("do", "create /old 1")
    hosts.set_link_state("down")
    assert says(cli.ok("down", "--yes"), "swarm.left", host="host2")
    hosts.set_link_state("up")
    wait_for(lambda: len(hosts.leftovers()) == 1, "only n2's volume is left")
    cli.up()
    assert "host2: n2" in cli.ok("status")
    result = cli.run("do", "--node", "2", "get /old")
    assert "NO_NODE" in result.stdout + result.stderr
    cli.ok("down", "--yes")


def assert_missing_image_is_named(cli: Cli, hosts: TwoHosts) -> None:
    hosts.docker_on_host2("rmi", "--force", engine.IMAGE)
    result = cli.run(
        "up", "--runtime", "swarm", "--yes", "--base-port", str(cli.base_port)
    )
    assert (result.returncode, "docker load" in result.stderr) == (3, True), result
    assert not says(result.stdout, "short.NodeEnded.killed")
    assert not says(result.stdout, "outside.killed")


def assert_pod_is_forced_off_a_silent_host(
    cli: Cli, hosts: TwoHosts, folder: Path
) -> None:
    hosts.renew_disks()
    up_and_cut(cli, hosts)
    assert_hints_work_under_the_role(cli, folder)
    assert says(cli.ok("down", "--yes"), "cluster.forced", host="host2", nodes="n2")
    assert hosts.leftovers() == []
    hosts.set_link_state("up")
    kubectl(folder, "wait", "--for=condition=Ready", "--timeout=120s", "node/host2")


def assert_hints_work_under_the_role(cli: Cli, folder: Path) -> None:
    pod = f"quorumlab-{cli.environment['LABCTL_LAB']}-1"
    params = {"place": "school", "namespace": "class", "pod": pod}
    for key in ("unheard", "refused", "waits", "not-removed"):
        hint = pieces(Text(f"cluster.{key}.hint", params), "en")
        (command,) = (piece.text for piece in hint if piece.text.startswith("kubectl "))
        kubectl(folder, *command.split()[1:], kubeconfig="config")


def assert_shared_volume_moves(cli: Cli, hosts: TwoHosts, folder: Path) -> None:
    wait_for(
        lambda: not kubectl(folder, "get", "node/host2", "-o=jsonpath={.spec.taints}"),
        "host2 takes pods again",
    )
    replace_disks(folder, "")
    up_and_cut(cli, hosts)
    hosts.power_off()
    await_silence(cli)
    result = cli.run("start", "down")
    assert (result.returncode, "--yes" in result.stderr) == (5, True), result
    story = cli.ok("start", "down", "--yes")
    assert says(story, "NodeEnded.abandoned")
    assert says(story, "verdict.yes", have=3, voters=3)
    assert "host1: n1 n2 n3" in cli.ok("status")
