"""A release's helper processes are recognized, although their modules have moved."""

import os

from labctl.base.system.processes import table
from labctl.core.runtimes.kubernetes import forwarding


def test_port_forwarder_of_a_release_is_stopped(tmp_path, monkeypatch):
    pid = os.getpid()
    module = "labctl.runtimes.kubernetes.forwarding"
    running = {pid: f"python -P -m {module} {tmp_path}"}
    monkeypatch.setattr(table, "find", running.get)
    monkeypatch.setattr(table, "terminate", running.pop)
    (tmp_path / "forwarding.pid").write_text(str(pid))
    forwarding.end(tmp_path)
    assert running == {}
