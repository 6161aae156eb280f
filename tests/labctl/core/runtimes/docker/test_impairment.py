"""Firewall rules and resource limits for real faults on containers."""

import shutil
import subprocess

import pytest

from labctl.base.errors import LabError
from labctl.core.events.fault_kinds import Limit
from labctl.core.faults.node_faults import parse_limits
from labctl.core.runtimes.docker.impairment import script
from tests.support.namespaces import in_own_network

ADDRESSES = {1: "10.0.0.2", 2: "10.0.0.3", 3: ""}  # n3 is down


def cut(to: int) -> dict[str, object]:
    return {"to": to, "action": "cut"}


def delay_rule(to: int, delay_ms: int) -> dict[str, object]:
    return {"to": to, "action": "delay", "delay_ms": delay_ms, "jitter_ms": 5}


def test_script_without_faults_removes_delays_and_adds_nothing() -> None:
    empty_script = script([], ADDRESSES.__getitem__).splitlines()
    assert any("tc qdisc del" in line for line in empty_script)
    assert not [line for line in empty_script if "DROP" in line or "netem" in line]


@pytest.mark.system
def test_rules_are_replaced_without_ever_opening_a_cut_that_stays(tmp_path):
    prefix = in_own_network()
    (tmp_path / "iptables").symlink_to(shutil.which("iptables"))

    def rules_for(*faults):
        return script(faults, ADDRESSES.__getitem__)

    list_rules = "command iptables -S QUORUMLAB"
    count_after_each_call = (
        'iptables() { command iptables "$@" || return;'
        f" {list_rules} | {shutil.which('grep')} -c 10.0.0.2 >&3 || true; }}"
    )
    steps = [
        f"PATH={tmp_path}",  # an engine's host may lack even the usual tools
        rules_for(cut(1), cut(2)),
        "exec 3>&2",
        count_after_each_call,
        rules_for(cut(1)),
        f"unset -f iptables; echo one; {list_rules}",
        rules_for(),
        f"echo none; {list_rules}",
    ]
    command = [*prefix, "sh", "-c", "\n".join(steps)]
    run = subprocess.run(command, capture_output=True, text=True, check=True)
    assert set(run.stderr.split()) == {"1", "2"}
    assert run.stdout.partition("one\n")[2].splitlines() == [
        "-N QUORUMLAB",
        "-A QUORUMLAB -d 10.0.0.2/32 -j DROP",
        "none",
        "-N QUORUMLAB",
    ]


def test_firewall_script_drops_traffic_to_each_peer_with_an_address() -> None:
    lines = script([cut(1), cut(2), cut(3)], ADDRESSES.__getitem__).splitlines()
    drop_rules = [line.split(" -d ")[1] for line in lines if "-j DROP" in line]
    assert drop_rules == ["10.0.0.2 -j DROP", "10.0.0.3 -j DROP"]


def test_longest_delay_of_a_link_gets_the_first_filter() -> None:
    lines = script([delay_rule(1, 80), delay_rule(1, 300)], ADDRESSES.__getitem__)
    first_filter = next(line for line in lines.splitlines() if "u32" in line)
    assert first_filter.endswith("flowid 1:4")
    assert "parent 1:4 netem delay 300ms" in lines


def test_each_delayed_link_gets_its_own_netem_band() -> None:
    lines = script(
        [delay_rule(1, 300), delay_rule(2, 80)], ADDRESSES.__getitem__
    ).splitlines()
    assert "tc qdisc add dev eth0 root handle 1: prio bands 5" in lines
    delay_rules = [line.partition("parent ")[2] for line in lines if "netem" in line]
    assert delay_rules == ["1:4 netem delay 300ms 5ms", "1:5 netem delay 80ms 5ms"]
    filter_rules = [line.split("match ip dst ")[1] for line in lines if "u32" in line]
    assert filter_rules == ["10.0.0.2/32 flowid 1:4", "10.0.0.3/32 flowid 1:5"]


def test_memory_and_cpu_limits_are_parsed() -> None:
    assert parse_limits("64m", 0.5) == Limit(64 << 20, 0.5)
    assert parse_limits("1GB", 0.0).detail == "1024 MB"
    for memory in ("", "64", "much"):
        with pytest.raises(LabError):
            parse_limits(memory, 0.0)


def test_link_to_server_0_can_be_cut():
    rules = script([{"to": 0, "action": "cut"}], {0: "172.18.0.9"}.__getitem__)
    assert "172.18.0.9" in rules
