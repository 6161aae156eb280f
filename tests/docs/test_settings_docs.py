"""The tables of docs/reference/settings.md come from the node's settings table.

`pytest tests/docs/test_settings_docs.py --rewrite` writes both pages again.
"""

from collections.abc import Iterator
from pathlib import Path

import pytest

from labctl.base.i18n.settings import meaning_of
from labctl.base.i18n.text import CATALOG
from node.config.config_keys import IGNORED, JVM_ONLY, KEYS, OBEYED
from tests.support.goldens import assert_matches_golden
from tools.references.markdown import code, fill

DOCS = Path(__file__).parents[2] / "docs" / "reference"
SECTIONS = {
    "obeyed": ("Supported", "支持"),
    "ignored": ("Ignored, with a warning", "忽略并警告"),
    "jvm-only": ("Not for zoo.cfg", "不属于 zoo.cfg"),
}
HEAD = ("| key | default | meaning |", "| 键 | 默认 | 含义 |")
# Ignored keys are only named, unless there is more to say about this server.
CAVEATS = {
    "snapshot.compression.method",
    "ssl.*",
    "security.auth_to_local",
    "fips-mode",
}
CAVEATS_INTRO = (
    "These are ignored too, except as noted:",
    "下列配置项同样被忽略，但有例外：",
)


def sections(language: int) -> Iterator[str]:
    """Yield the lines of the generated part; 0 is English, 1 is Chinese."""
    for support_level in (OBEYED, IGNORED, JVM_ONLY):
        yield from ("", f"## {SECTIONS[support_level][language]}", "")
        if support_level != "obeyed":
            text = CATALOG[f"key.{support_level}"][language]
            yield text[0].upper() + text[1:] + ".。"[language]
            yield ""
        keys = [key for key in KEYS.values() if key.fate == support_level]
        if support_level == "obeyed":
            yield from table(keys, language)
        else:
            yield code(sorted(key.name for key in keys if key.name not in CAVEATS))
        if caveats := [key for key in keys if key.name in CAVEATS]:
            yield from ("", CAVEATS_INTRO[language], "", *table(caveats, language))


def table(keys, language: int) -> Iterator[str]:
    """Yield a table in which keys with the same default and meaning share a row."""
    names_by_row = {}
    for key in keys:
        default = f"`{key.default}`" if key.default else ""
        row = default, CATALOG[meaning_of(key.name).key][0]
        names_by_row.setdefault(row, []).append(key.name)
    yield from (HEAD[language], "| --- | --- | --- |")
    for (default, _), names in names_by_row.items():
        cell = "<br>".join(f"`{name}`" for name in names)
        yield f"| {cell} | {default} | {CATALOG[meaning_of(names[0]).key][language]} |"


@pytest.mark.parametrize(
    ("name", "language"), [("settings.md", 0), ("settings.zh.md", 1)]
)
def test_settings_page_matches_the_settings_table(name: str, language: int) -> None:
    page = (DOCS / name).read_text(encoding="utf-8")
    parts = {"settings": "\n".join(sections(language)).strip()}
    assert_matches_golden(DOCS / name, fill(page, parts))
