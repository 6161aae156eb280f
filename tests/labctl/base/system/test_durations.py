"""Parsing durations such as 30s."""

import pytest

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.base.system.durations import parse_duration_ms


@pytest.mark.parametrize(
    ("words", "ms"),
    [
        ("300ms", 300),
        (" 8s ", 8000),
        ("1.5m", 90_000),
        ("24h", 86_400_000),
        ("", 0),
        (None, 0),
    ],
)
def test_duration_is_parsed_to_milliseconds(words: str | None, ms: int) -> None:
    assert parse_duration_ms(words) == ms


def test_negative_duration_is_accepted_only_when_signed() -> None:
    assert parse_duration_ms("-5m", signed=True) == -300_000
    assert parse_duration_ms("+30s", signed=True) == 30_000
    with pytest.raises(LabError):
        parse_duration_ms("-5m")


@pytest.mark.parametrize("signed", [False, True])
@pytest.mark.parametrize("words", ["8", "0s", "soon", "25h", "8 days", "s", "0.1ms"])
def test_invalid_duration_is_a_usage_error_with_an_example(
    words: str, signed: bool
) -> None:
    with pytest.raises(LabError) as raised:
        parse_duration_ms(words, signed=signed)
    assert raised.value.code == USAGE
    for lang in LANGUAGES:
        assert repr(words) in text(raised.value.message, lang)
        assert raised.value.hint is not None
        assert ("+30s" if signed else "8s") in text(raised.value.hint, lang)
