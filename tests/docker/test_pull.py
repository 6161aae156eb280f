"""What `up` says when a real engine cannot pull from a registry on this machine."""

import hashlib
import json
import os
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Event, Thread

import pytest

from tests.docker.checkout import use_edited_copy
from tests.support.messages import says
from tools.harness.ensemble import free_ports

pytestmark = pytest.mark.docker

MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
ERROR_CODES = {403: "DENIED", 404: "MANIFEST_UNKNOWN", 429: "TOOMANYREQUESTS"}


def digest(content):
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


class Registry(BaseHTTPRequestHandler):
    """Refuses the tag `NNN` with that status, and sends `slow` at 20 kB/s."""

    def log_message(self, *_):
        pass

    def handle(self):
        if self.rfile.peek(1)[:1].isalpha():
            super().handle()
        else:  # the engine tries TLS first
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")

    def do_GET(self):
        name = self.path.partition("?")[0].rpartition("/")[2]
        self.server.requests.append(name)
        layer = self.server.layer
        rootfs = {"type": "layers", "diff_ids": [layer]}
        config = json.dumps({"os": "linux", "architecture": "amd64", "rootfs": rootfs})
        manifest = {
            "schemaVersion": 2,
            "mediaType": MANIFEST_TYPE,
            "config": {
                "mediaType": "application/vnd.docker.container.image.v1+json",
                "digest": digest(config.encode()),
                "size": len(config),
            },
            "layers": [
                {
                    "mediaType": "application/vnd.docker.image.rootfs.diff.tar.gzip",
                    "digest": layer,
                    "size": 43_000_000,
                }
            ],
        }
        if name.isdigit():
            code = ERROR_CODES[int(name)]
            error = {"code": code, "message": code.lower().replace("_", " ")}
            self.reply(int(name), json.dumps({"errors": [error]}), "application/json")
        elif name == layer:
            self.send_slowly()
        else:
            self.reply(200, config if "/blobs/" in self.path else json.dumps(manifest))

    def do_HEAD(self):
        self.do_GET()

    def reply(self, status, body, kind=MANIFEST_TYPE):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body.encode())

    def send_slowly(self):
        self.send_response(200)
        self.send_header("Content-Length", "43000000")
        self.end_headers()
        with suppress(OSError):
            while not self.server.closed.wait(0.1):
                self.wfile.write(bytes(2000))


@pytest.fixture
def registry():
    with ThreadingHTTPServer(("127.0.0.1", 0), Registry) as server:
        server.requests, server.closed = [], Event()
        server.layer = digest(os.urandom(8))
        server.image = f"127.0.0.1:{server.server_port}/python"
        Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.closed.set()
        server.shutdown()


@pytest.mark.parametrize(
    ("status", "reason"),
    [(403, "denied"), (404, "unknown"), (429, "limit")],
)
def test_refused_pull_is_explained(cli, registry, status, reason):
    image = f"{registry.image}:{status}"
    result = cli.run("up", "--runtime", "docker", LABCTL_IMAGE=image)
    assert result.returncode == 3
    assert says(result.stderr, f"pull.why.{reason}")


def test_unreachable_registry_is_explained(cli):
    image = f"127.0.0.1:{free_ports().client}/python"
    result = cli.run("up", "--runtime", "docker", LABCTL_IMAGE=image)
    assert says(result.stderr, "pull.why.unreachable")


def test_slow_download_starts_processes_and_is_not_repeated(cli, registry, tmp_path):
    _, labctl = use_edited_copy(cli, tmp_path)
    cli.environment["BASE_IMAGE"] = image = f"{registry.image}:slow"
    first = labctl("up", "--base-port", str(cli.base_port))
    assert says(first, "pull.started", image=image)
    assert "--runtime process" in first
    assert says(first, "pull.why.slow")
    assert says(first, "pull.later", image=image)
    assert cli.status()["runtime"] == "process"

    cli.ok("down", "--yes")
    registry.requests.clear()
    assert says(labctl("up", "--base-port", str(cli.base_port)), "pull.earlier")
    assert "slow" not in registry.requests


def test_runtime_option_tries_a_failed_download_again(cli, registry):
    for _ in range(2):
        registry.requests.clear()
        cli.run("up", "--runtime", "docker", LABCTL_IMAGE=f"{registry.image}:404")
        assert "404" in registry.requests
