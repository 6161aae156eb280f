"""A node's output is read identically from a container and a pod."""

import time
from datetime import UTC, datetime
from io import BytesIO
from queue import SimpleQueue
from types import SimpleNamespace

import pytest

from labctl.core.config.topology import LabSpec, plan
from labctl.core.runtimes import servers
from labctl.core.runtimes.docker.build_context import pack
from labctl.core.runtimes.kubernetes import cluster
from labctl.core.runtimes.output import Output
from labctl.core.runtimes.registry import make_runtime
from labctl.core.runtimes.remote import logs_in
from tools.harness.waiting import wait_for

LOG = [b"first\n", b"second\n"]
EVENT_LINES = [b'{"seq":1}\n']


def container_logs(*, stdout=True, stderr=True, stream=False, timestamps=False, **_):
    if timestamps:
        return b"2001-09-09T01:46:40.500000900Z " + LOG[-1]
    chunks = LOG * stdout + EVENT_LINES * stderr
    return chunks if stream else b"".join(chunks)


@pytest.fixture(params=["docker", "kubernetes"])
def runtime(request, tmp_path, monkeypatch):
    attrs = {"State": {"Pid": 0}, "NetworkSettings": {}, "Image": "i"}
    container = SimpleNamespace(
        id="c", status="running", attrs=attrs, logs=container_logs
    )
    engine = SimpleNamespace(
        containers=SimpleNamespace(get=lambda _name: container),
        info=lambda: {"SystemTime": datetime.now(UTC).isoformat()},
    )
    status = {"containerStatuses": [{"state": {"running": {}}}]}
    metadata = {"uid": "p", "name": "p"}
    namespace = SimpleNamespace(
        get=lambda *_: {"metadata": metadata, "status": status},
        log=lambda _pod: LOG + EVENT_LINES,
        follow=lambda *_: LOG + EVENT_LINES,
        server_time_s=time.time,
    )
    monkeypatch.setattr(
        "labctl.core.runtimes.docker.provisioned.connect", lambda _url: engine
    )
    monkeypatch.setattr(cluster, "connect", lambda *_: namespace)
    runtime = make_runtime(plan(LabSpec(), "x", request.param, tmp_path), tmp_path)
    container.labels = {**runtime.labels, "quorumlab.node": "1"}
    metadata["annotations"] = runtime.labels
    monkeypatch.setattr(runtime, "_writes_file", lambda _sid: False, raising=False)
    return runtime


def test_log_lines_and_events_are_read_as_separate_streams(runtime):
    lines, tail = runtime.log(1, last=1)
    assert lines == ["second"]
    assert wait_for(tail.read, "the log is followed")[0] == "first"
    assert runtime.history(1) == ['{"seq":1}']
    assert runtime.last_output(1) == "second"


def test_followed_events_are_passed_on_once_and_saved(runtime):
    stream = Output("run", lambda _since: iter(chunks.get, None), lambda: None)
    chunks = SimpleQueue()
    runtime.output.open_stream = lambda _sid, events: events and stream
    tail = runtime.events(1)
    chunks.put(b'{"seq":1}\n{"seq":2}\n{"seq":2}\n')
    chunks.put(None)
    assert wait_for(tail.read, "events are followed") == ['{"seq":2}']
    assert runtime.history(1) == ['{"seq":1}', '{"seq":2}']


def test_saved_logs_have_the_log_and_the_events(runtime, tmp_path):
    runtime.save_logs(tmp_path / "failed")
    assert (tmp_path / "failed/n1/node.log").read_bytes() == b"".join(LOG)
    assert (tmp_path / "failed/n1/events.jsonl").read_bytes() == b"".join(EVENT_LINES)


@pytest.mark.parametrize("replace", [servers.start, servers.configure])
def test_events_outlive_a_replaced_container(runtime, replace, monkeypatch):
    def new_container(_sid, _members=""):
        monkeypatch.setitem(globals(), "EVENT_LINES", [b'{"seq":2}\n'])

    runtime.start = runtime.configure = new_container
    replace(runtime, 1)
    assert runtime.history(1) == runtime.history(1) == ['{"seq":1}', '{"seq":2}']


@pytest.mark.parametrize("folder", ["", "version-2/"])
def test_only_transaction_logs_are_taken_from_an_archive(folder):
    files = {folder + name: name.encode() for name in ("log.1", "log.2", "snapshot.0")}
    logs = logs_in(BytesIO(pack(files)))
    assert [log.read() for log in logs] == [b"log.1", b"log.2"]


def test_an_archived_log_keeps_unicode_line_separators(runtime, tmp_path, monkeypatch):
    line = "created /a\u2028b\n".encode()
    monkeypatch.setitem(globals(), "LOG", [line])
    runtime.save_logs(tmp_path)
    assert (tmp_path / "n1/node.log").read_bytes() == line


@pytest.mark.parametrize("runtime", ["kubernetes"], indirect=True)
def test_pod_log_stream_opens_before_the_log_is_fetched(runtime):
    calls = []
    runtime.output.open_stream = lambda *_, **__: calls.append("follow")
    runtime.cluster.log = lambda _pod: calls.append("fetch") or LOG
    runtime.log(1, last=1)
    assert calls == ["follow", "fetch"]


@pytest.mark.parametrize("runtime", ["docker"], indirect=True)
def test_container_log_stream_starts_just_after_the_last_line(runtime):
    position = runtime.output.open_stream(1, events=True).end()
    assert 1_000_000_000.5000009 < position < 1_000_000_000.50001
