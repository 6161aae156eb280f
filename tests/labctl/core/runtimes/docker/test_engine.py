"""Docker engine errors are reported with their original message and a hint."""

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NoReturn

import pytest
import requests
from docker.errors import APIError, NotFound

from labctl.base.errors import CONFLICT, ENVIRONMENT, LabError
from labctl.base.i18n.text import LANGUAGES, Text
from labctl.base.i18n.text import text as put
from labctl.core.config.topology import LabSpec, plan
from labctl.core.runtimes.docker import containers as runtimes
from labctl.core.runtimes.docker.engine import address, call, connect, find

HOLDER_ID = "4f2a" * 16
NAME_IN_USE_ERROR = (
    f'The container name "/quorumlab-x-1" is already in use by container "{HOLDER_ID}"'
)


def api_error(
    status: int, explanation: str, kind: type[APIError] = APIError
) -> Callable[[], Any]:
    response = requests.Response()
    response.status_code = status

    def raise_api_error() -> NoReturn:
        raise kind("refused", response, explanation)

    return raise_api_error


def text(phrase: Text | None, lang: str) -> str:
    assert phrase is not None
    return put(phrase, lang)


def lab_error_of(operation: Callable[[], Any]) -> LabError:
    with pytest.raises(LabError) as caught:
        call(operation)
    return caught.value


@pytest.mark.parametrize("lang", LANGUAGES)
def test_container_name_conflict_is_reported_with_a_hint(lang: str) -> None:
    error = lab_error_of(api_error(409, NAME_IN_USE_ERROR))
    assert error.code == CONFLICT
    message, hint = text(error.message, lang), text(error.hint, lang)
    assert "/quorumlab-x-1" in message
    assert HOLDER_ID[:12] in message
    assert HOLDER_ID not in message, "nobody reads 64 digits"
    for words in ("labctl ls -a", "--lab NAME"):
        assert words in hint


def test_other_docker_errors_keep_the_original_message() -> None:
    error = lab_error_of(api_error(500, "driver failed:\n no address left"))
    assert error.code == ENVIRONMENT
    assert "driver failed: no address left" in text(error.message, "en")
    assert "labctl doctor" in text(error.hint, "en")


def test_lost_docker_connection_is_reported_as_engine_unavailable() -> None:
    def lost() -> NoReturn:
        raise requests.ConnectionError(ConnectionResetError(104, "reset by peer"))

    error = lab_error_of(lost)
    assert (error.message.key, error.code) == ("docker.no-engine", ENVIRONMENT)


def test_find_returns_none_for_404_and_raises_on_other_errors() -> None:
    assert find(api_error(404, "no such container", NotFound)) is None
    assert find(lambda: 7) == 7
    with pytest.raises(LabError):
        find(api_error(409, "container is marked for removal"))


@pytest.mark.parametrize(
    ("labels", "key", "words"),
    [
        ({"quorumlab.lab": "y"}, "docker.held", "labctl ls -a"),
        ({}, "docker.held.stranger", "--lab NAME"),
    ],
)
def test_container_that_holds_the_node_name_is_reported_as_a_conflict(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    labels: dict[str, str],
    key: str,
    words: str,
) -> None:
    other = SimpleNamespace(
        name="quorumlab-x-1",
        short_id="4f2a4f2a4f2a",
        labels=labels,
        attrs={"Config": {"Labels": labels}},
    )
    engine = SimpleNamespace(containers=SimpleNamespace(get=lambda _name: other))
    monkeypatch.setattr(
        "labctl.core.runtimes.docker.provisioned.connect", lambda _url: engine
    )
    lab = plan(LabSpec(nodes=1), "x", "docker", tmp_path)
    with pytest.raises(LabError) as caught:
        runtimes.DockerRuntime(lab, tmp_path).start(1)
    assert (caught.value.message.key, caught.value.code) == (key, CONFLICT)
    for lang in LANGUAGES:
        assert "4f2a4f2a4f2a" in text(caught.value.message, lang)
        assert words in text(caught.value.hint, lang)


@pytest.mark.parametrize(
    ("expected_text", "key"),
    [
        ("could not find an available, non-overlapping IPv4 address pool", "no-subnet"),
        ("write /var/lib/docker/x: no space left on device", "no-space"),
        ("Bind for 127.0.0.1:2181 failed: port is already allocated", "port-taken"),
        ("listen tcp 127.0.0.1:2181: bind: address already in use", "port-taken"),
        ("no such image: http://a/b: invalid reference format", "image-name"),
        ("No such image: quorumlab/node:0.2.0", "image-gone"),
    ],
)
def test_missing_engine_capability_has_a_specific_error(
    expected_text: str, key: str
) -> None:
    error = lab_error_of(api_error(500, expected_text))
    assert (error.message.key, error.code) == (f"docker.{key}", ENVIRONMENT)
    for lang in LANGUAGES:
        assert expected_text in text(error.message, lang)
        assert "labctl" in text(error.hint, lang)


@pytest.mark.parametrize(
    ("engine", "host"),
    [
        ("unix:///var/run/docker.sock", "127.0.0.1"),
        ("tcp://localhost:2375", "127.0.0.1"),
        ("tcp://lab.example:2376", "lab.example"),
        ("ssh://ada@lab.example", "lab.example"),
    ],
)
def test_published_ports_use_the_host_from_the_docker_host_variable(
    monkeypatch: pytest.MonkeyPatch, engine: str, host: str
) -> None:
    monkeypatch.setenv("DOCKER_HOST", engine)
    assert address() == host


def test_unknown_docker_context_is_an_error(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.delenv("DOCKER_HOST", raising=False)
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    monkeypatch.setenv("DOCKER_CONTEXT", "nosuch")
    with pytest.raises(LabError) as caught:
        connect()
    assert "nosuch" in text(caught.value.message, "en")
