"""Real network and resource faults on containers, including a Java server."""

import socket
import subprocess

import pytest

from tests.support.messages import says
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [
    pytest.mark.docker,
    pytest.mark.interop,
    pytest.mark.slow,
]


def docker(*words: str) -> str:
    process = subprocess.run(
        ["docker", *words], capture_output=True, text=True, check=False
    )
    assert process.returncode == 0, process.stderr
    return (process.stdout + process.stderr).strip()


def srvr(cli: Cli, sid: int) -> str:
    try:
        with socket.create_connection(
            ("127.0.0.1", cli.base_port + sid - 1), 2
        ) as line:
            line.sendall(b"srvr")
            return line.makefile("rb").read().decode()
    except OSError:
        return ""


def drop_rule_count(cli: Cli, sid: int) -> int:
    """Return the number of firewall DROP rules in a node's container."""
    name = f"quorumlab-{cli.environment['LABCTL_LAB']}-{sid}"
    pid = docker("inspect", "-f", "{{.State.Pid}}", name)
    listing = subprocess.run(
        ["nsenter", f"--net=/proc/{pid}/ns/net", "iptables", "-S", "OUTPUT"],
        capture_output=True, text=True, check=True,
    ).stdout  # fmt: skip
    if "QUORUMLAB" not in listing:
        return 0
    return subprocess.run(
        ["nsenter", f"--net=/proc/{pid}/ns/net", "iptables", "-S", "QUORUMLAB"],
        capture_output=True, text=True, check=True,
    ).stdout.count("DROP")  # fmt: skip


@pytest.mark.full
def test_real_cut_and_resource_limits_apply_to_a_java_container(cli: Cli) -> None:
    cli.runtime = "docker"
    cli.up("--impl", "3=java")
    output = cli.ok("cut", "3-*", "--real")
    assert says(output, "side.leads", have=2, voters=3)
    wait_for(lambda: "not currently serving" in srvr(cli, 3), "Java notices")
    assert says(cli.ok("fault", "ls"), "fault.until-healed")
    assert (
        drop_rule_count(cli, 1),
        drop_rule_count(cli, 2),
        drop_rule_count(cli, 3),
    ) == (1, 1, 2)
    cli.ok("restart", "1")
    assert drop_rule_count(cli, 1) == 1, "a new container, the same cut"
    cli.ok("heal", "--all")
    wait_for(lambda: "Mode: " in srvr(cli, 3), "Java is back")
    assert (
        drop_rule_count(cli, 1),
        drop_rule_count(cli, 2),
        drop_rule_count(cli, 3),
    ) == (0, 0, 0)

    cli.ok("limit", "3", "--cpus", "0.5", "--memory", "900m")
    name = f"quorumlab-{cli.environment['LABCTL_LAB']}-3"
    inspect_args = (
        "inspect",
        "-f",
        "{{.HostConfig.Memory}} {{.HostConfig.CpuQuota}}",
        name,
    )
    assert docker(*inspect_args) == f"{900 << 20} 50000"
    cli.ok("heal", "--all")
    assert docker(*inspect_args).endswith(" -1")


@pytest.mark.full
def test_real_fault_expires_even_if_labctl_is_killed(cli: Cli) -> None:
    cli.runtime = "docker"
    cli.up()
    cli.kill_after_fault("cut", "2->1", "--real", "--for", "5s")
    assert drop_rule_count(cli, 2) == 1
    wait_for(lambda: says(cli.ok("fault", "ls"), "fault.none"), "its time is up")
    assert drop_rule_count(cli, 2) == 0
    cli.kill_after_fault("cut", "3", "--real", "--for", "5s")
    assert srvr(cli, 3) == "", "its only cable is pulled: clients are cut off, too"
    wait_for(lambda: "Mode: " in srvr(cli, 3), "plugged in again")
    cli.ok("down", "--yes")  # even in the moment in which the fault ends


@pytest.mark.full
def test_real_faults_heal_on_a_paused_node_and_keep_its_address(cli: Cli) -> None:
    cli.runtime = "docker"
    cli.up()
    cli.ok("cut", "1->3", "--real")
    cli.ok("pause", "1")
    cli.ok("heal", "f1")
    assert drop_rule_count(cli, 1) == 0
    cli.ok("resume", "1")

    name = f"quorumlab-{cli.environment['LABCTL_LAB']}-3"
    template = "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}"
    address = docker("inspect", "-f", template, name)
    cli.ok("kill", "1")  # which frees a lower address
    cli.ok("cut", "3", "--real")
    assert srvr(cli, 3) == ""
    cli.ok("heal", "--all")
    assert docker("inspect", "-f", template, name) == address
    wait_for(lambda: "Mode: " in srvr(cli, 3), "n2 and n3 form a quorum")


def test_real_fault_on_a_process_lab_is_rejected(cli: Cli) -> None:
    cli.up()
    result = cli.run("cut", "2->1", "--real")
    assert (result.returncode, len(result.stderr.splitlines())) == (2, 2)
    assert says(result.stderr, "real.process")
    assert says(cli.ok("fault", "ls"), "fault.none")
