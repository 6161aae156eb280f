"""The live page may run only known commands with valid arguments."""

import pytest

from labctl.web.live.commands import _decoded, is_allowed, parse_request
from tests.support.messages import says


@pytest.mark.parametrize(
    "line",
    [
        "kill 2",
        "start down",
        "kill client:A",
        "start client:A",
        "cut 1->3",
        "hold 2-3",
        "delay 1-2 300ms",
        "heal f3",
        "heal --all",
        "step 1",
        "go",
        "deliver n1>n2#17",
        "do --node 2 create",
        "do --client A ls",
        "cut client:A",
        "disconnect client:A --crash",
        "expire 0x1000000047f0000",
        "wait 4s",
        "ex check",
        "ex predict n1",
    ],
)
def test_commands_issued_by_the_page_are_allowed(line: str) -> None:
    assert is_allowed(line.split())


@pytest.mark.parametrize(
    "line",
    [
        "",
        "down",
        "down --yes",
        "kill",
        "kill all",
        "kill 2 --lab other",
        "kill --lab=other",
        "start 2\n",
        "run A -- true",
        "start client:A -- true",
        "send client:A yes",
        "export 1",
        "ex",
        "ex solve",
        "ex predict --yes",
        "wipe 1 --out-of-model",
        "heal --help",
        "deliver ../../etc",
    ],
)
def test_other_commands_are_not_allowed_from_the_page(line: str) -> None:
    assert not is_allowed(line.split(" ") if line else [])


@pytest.mark.parametrize("words", [["-x"], ["a\nb"], ["x" * 501], []])
def test_client_command_may_not_contain_options_or_several_lines(
    words: list[str],
) -> None:
    assert not is_allowed(["do", "--node", "1", *words])


@pytest.mark.parametrize(
    "body",
    [b"", b"[]", b"{}", b'{"words": "go", "lang": "en"}', b'{"words": [1], "lang":""}'],
)
def test_malformed_command_body_is_rejected(body: bytes) -> None:
    assert parse_request(body) is None


def test_command_body_is_parsed() -> None:
    request = parse_request(b'{"words": ["kill", "2"], "lang": "zh"}')
    assert request is not None
    assert request == (("kill", "2"), "zh", "")


def test_long_output_keeps_its_result_and_says_what_is_left_out():
    shown = _decoded(b"x" * 29_993 + b"verdict", "en")
    assert shown.endswith("verdict")
    assert says(shown, "output.gap", count=10_000)
