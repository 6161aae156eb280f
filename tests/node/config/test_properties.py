"""Java's properties format."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.config.properties import PropertiesError, parse_properties


@pytest.mark.parametrize(
    ("line", "key", "value"),
    [
        ("a=b", "a", "b"),
        ("a = b ", "a", "b"),
        ("a: b", "a", "b"),
        ("a b", "a", "b"),
        ("  a=b", "a", "b"),
        ("a", "a", ""),
        ("a=b=c", "a", "b=c"),
        (r"a\=b=c", "a=b", "c"),
        (r"dataDir=D:\\zookeeper\\data1", "dataDir", r"D:\zookeeper\data1"),
        (r"a=tab\there", "a", "tab\there"),
        (r"a=\u4e2d", "a", "中"),
        ("a=one\\\n   two", "a", "onetwo"),
    ],
)
def test_property_line_is_parsed_as_in_java(line: str, key: str, value: str) -> None:
    (parsed,) = parse_properties(line)
    assert (parsed.key, parsed.value) == (key, value)


def test_comments_and_blank_lines_are_skipped_but_counted() -> None:
    parsed = parse_properties("# one\n\n! two\na=1\n  # three\nb=2\n")
    assert [(p.key, p.line) for p in parsed] == [("a", 4), ("b", 6)]


def test_invalid_escape_error_gives_the_line_number() -> None:
    with pytest.raises(PropertiesError) as caught:
        parse_properties("a=1\nb=\\u12x4\n")
    assert caught.value.line == 2


@given(st.text())
def test_arbitrary_text_is_parsed_or_rejected_cleanly(text: str) -> None:
    try:
        parsed = parse_properties(text)
    except PropertiesError:
        return
    assert all(p.line >= 1 for p in parsed)
