"""The process that forwards a lab's ports to its pods."""

import os

from labctl.base.system.processes import table
from labctl.core.runtimes.kubernetes import forwarding


def test_end_stops_the_recorded_forwarder(tmp_path, monkeypatch):
    pid = os.getpid()
    running = {pid: f"python -P -m {forwarding.__name__} {tmp_path}"}
    monkeypatch.setattr(table, "find", running.get)
    monkeypatch.setattr(table, "terminate", running.pop)
    (tmp_path / "forwarding.pid").write_text(str(pid))
    forwarding.end(tmp_path)
    assert running == {}
