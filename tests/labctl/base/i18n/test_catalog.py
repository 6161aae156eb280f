"""The text catalog's file format, and its error messages."""

from string import Formatter

import pytest

from labctl.base.i18n import catalog
from labctl.base.i18n import text as phrase
from labctl.base.i18n.catalog import parse_catalog
from labctl.base.i18n.text import Text, text


def check(source, file):
    """Return a file's keys; ValueError if the languages use different parameters."""
    entries = catalog.parse_catalog(source, file)
    for key, columns in entries.items():
        params = [
            {name for _, name, _, _ in Formatter().parse(column)} for column in columns
        ]
        if unmatched_params := sorted(
            str(name) for name in params[0] ^ params[1] if name
        ):
            reason = f"{key!r} names {', '.join(unmatched_params)} in one language"
            raise ValueError(f"{file}:{catalog._line_number(key, source)}: {reason}")
    return list(entries)


def test_catalog_entry_has_a_key_and_both_languages() -> None:
    source = "# verdicts\n\nyes\nen quorum: {up}\nzh 法定人数：{up}\n"
    assert parse_catalog(source, "lab.txt") == {
        "yes": ("quorum: {up}", "法定人数：{up}")
    }


def test_multiline_entry_keeps_its_whitespace() -> None:
    source = "two\nen    indented\nen\nen third\nzh 一\nzh 二\nzh 三\n"
    assert parse_catalog(source, "")["two"] == ("   indented\n\nthird", "一\n二\n三")


def test_catalog_entry_can_have_patterns_and_sub_entries() -> None:
    source = "full\n~ act No space\nen full\nzh 满\n.repair\nen df\nzh df\n"
    assert parse_catalog(source, "") == {
        "full": ("full", "满"),
        "full.repair": ("df", "df"),
    }


def test_english_sentence_serves_as_its_own_catalog_key() -> None:
    assert parse_catalog("How many voters.\nzh 几个投票节点。\n", "") == {
        "How many voters.": ("How many voters.", "几个投票节点。")
    }


@pytest.mark.parametrize(
    ("written", "message"),
    [
        ("en nobody\n", "lab.txt:1: no key stands above 'en nobody'"),
        ("a\nen x\nzh x\n\na\n", "lab.txt:5: 'a' stands here twice"),
        ("a\nen x\nzh x\n.b\nen {c}\nzh x", "lab.txt:4: 'a.b' names c in one language"),
        ("a\nen x\n", "lab.txt:1: 'a' has no line that begins with 'zh'"),
        ("\na\nzh x\n", "lab.txt:2: 'a' has no line that begins with 'en'"),
        ("a\nen {b} {c}\nzh {c} {d}\n", "lab.txt:1: 'a' names b, d in one language"),
    ],
)
def test_catalog_error_gives_the_file_and_line(written: str, message: str) -> None:
    with pytest.raises(ValueError, match="lab.txt") as error:
        check(written, "lab.txt")
    assert str(error.value) == message


def test_all_catalog_files_are_valid_and_keys_are_unique() -> None:
    keys: list[str] = []
    for path in catalog.CATALOG_FILES:
        keys += check(path.read_text(encoding="utf-8"), path.name)
    assert len(keys) == len(set(keys)), "a phrase stands in two files"


def test_missing_parameter_error_gives_the_catalog_file_and_line() -> None:
    with pytest.raises(
        KeyError, match=r"labctl/base/i18n/lab\.txt:\d+: \S+ is given no"
    ):
        text(Text("plan.start", {"servers": 3}), phrase.ENGLISH)
