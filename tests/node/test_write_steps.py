"""The steps of one write, on three real nodes that `bench.steps` runs in one thread."""

import asyncio
import os

from bench import steps
from node.admin.view import View
from node.wire.client import Op
from tools.harness.client_messages import set_data


def test_write_costs_one_system_call_per_message_plus_four_for_logging(monkeypatch):
    monkeypatch.setattr(steps, "ROUNDS", 1)
    tallies = steps.count("set", 1, steps.FOLLOWER)
    calls = {sid: tally.counts["system calls"] for sid, tally in tallies.items()}
    log = 4  # wake the thread, write, sync, wake the loop
    if not hasattr(os, "pwrite"):  # Windows seeks, then writes
        log += 1
    assert calls == {steps.LEADER: log + 7, steps.FOLLOWER: log + 6, 2: log + 3}


def test_metrics_are_up_to_date_without_an_event_stream(tmp_path):
    try:
        cluster = steps.Cluster(tmp_path, steps.FOLLOWER)  # a session and a create
        cluster.write(Op.SET_DATA, [set_data("/key")] * 3)
        metrics = View(cluster.hosts[steps.LEADER].node).monitor()
    finally:
        asyncio._set_running_loop(None)
    names = ("proposal_count", "commit_count", "cnt_quorum_ack_latency")
    assert [metrics[name] for name in names] == [5, 5, 5]
