"""The real SDK against an engine that behaves as Docker Desktop can."""

import json
import threading
from contextlib import closing
from hashlib import sha256
from http.client import HTTPResponse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.config.topology import LabSpec
from labctl.core.operations.runtime_choice import choose_runtime
from labctl.core.runtimes.docker import engine
from labctl.core.runtimes.docker.build import build

NAME = "school/node:1"
IMAGE = {"Id": "sha256:abc", "Config": {"Env": ["PYTHONPATH=/opt/quorumlab"]}}


class PipeError(Exception):
    """Like `pywintypes.error`, it is not an OSError."""


class Desktop(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_GET(self):
        if "/images/json" in self.path:
            self._answer(200, self.server.images)
        elif "/images/" not in self.path:
            self._answer(200, {"ApiVersion": self.server.api_version})
        elif self.server.images and self.server.is_awake:
            self._answer(200, IMAGE)
        else:
            self._answer(404, {"message": "No such image"})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.is_awake = True
        if "/build" in self.path:
            self.server.builders += parse_qs(urlsplit(self.path).query)["version"]
            self._answer(200, {"stream": "done"})
        else:
            self._answer(500, {"message": "dial tcp: no route"})

    def _answer(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Builder-Version", "2")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def desktop(monkeypatch, tmp_path):
    with ThreadingHTTPServer(("127.0.0.1", 0), Desktop) as server:
        server.images, server.builders, server.is_awake = [IMAGE], [], False
        server.api_version = "1.54"
        server.url = f"tcp://127.0.0.1:{server.server_port}"
        monkeypatch.setattr(engine, "_api_versions", {})  # a port may be reused
        monkeypatch.setenv("DOCKER_HOST", server.url)
        monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def break_responses(monkeypatch, error_type, is_due):
    begin = HTTPResponse.begin

    def failing_begin(response):
        begin(response)
        if is_due():
            raise error_type("the pipe has been ended")

    monkeypatch.setattr(HTTPResponse, "begin", failing_begin)


def chosen_runtime(monkeypatch, requested=None):
    monkeypatch.setenv("LABCTL_IMAGE", NAME)
    return choose_runtime(LabSpec(runtime=requested), Console("en"))


@pytest.mark.usefixtures("desktop")
def test_image_that_a_sleeping_engine_denies_is_used(monkeypatch):
    assert chosen_runtime(monkeypatch) == "docker"


def test_image_that_was_loaded_after_a_failed_pull_is_used(desktop, monkeypatch):
    desktop.images = []
    assert chosen_runtime(monkeypatch) == "process"
    desktop.images, desktop.is_awake = [IMAGE], False
    assert chosen_runtime(monkeypatch) == "docker"


@pytest.mark.parametrize("error_type", [RuntimeError, PipeError])
def test_broken_buildkit_answer_leads_to_the_classic_builder(
    desktop, monkeypatch, error_type
):
    break_responses(monkeypatch, error_type, lambda: desktop.builders == ["2"])
    with closing(engine.connect()) as client:
        list(build(client, b"context", "base"))
    assert desktop.builders == ["2", "1"]


@pytest.mark.usefixtures("desktop")
@pytest.mark.parametrize("answered", range(6))
def test_connection_that_breaks_at_any_request_leads_to_processes(
    monkeypatch, answered
):
    healthy = iter([False] * answered)
    break_responses(monkeypatch, PipeError, lambda: next(healthy, True))
    assert chosen_runtime(monkeypatch) == "process"
    with pytest.raises(LabError, match="the pipe has been ended") as raised:
        chosen_runtime(monkeypatch, "docker")
    assert raised.value.code == ENVIRONMENT


def test_api_version_is_remembered_until_a_connection_fails(desktop, monkeypatch):
    def version():
        with closing(engine.connect()) as client:
            return client.api.api_version

    assert version() == "1.54"
    desktop.api_version = "1.55"
    assert version() == "1.54"
    failures = iter([True])
    break_responses(monkeypatch, PipeError, lambda: next(failures, False))
    with pytest.raises(LabError):
        version()
    assert version() == "1.55"


def test_our_own_failure_is_not_blamed_on_the_engine(tmp_path):
    with pytest.raises(FileNotFoundError):
        engine.call((tmp_path / "missing").read_bytes)


def test_engine_of_a_context_is_reached_without_a_warning(
    desktop, monkeypatch, tmp_path
):
    folder = tmp_path / "contexts/meta" / sha256(b"laptop").hexdigest()
    folder.mkdir(parents=True)
    context = {
        "Name": "laptop",
        "Metadata": {},
        "Endpoints": {"docker": {"Host": desktop.url}},
    }
    (folder / "meta.json").write_text(json.dumps(context))
    (tmp_path / "config.json").write_text('{"currentContext": "laptop"}')
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    monkeypatch.delenv("DOCKER_HOST")
    with closing(engine.connect()) as client:
        assert client.api.images() == [IMAGE]
