"""labctl's advice never deletes data or stops servers without saying so."""

import re

import pytest

from labctl.base.i18n.text import CATALOG, LANGUAGES
from labctl.core.execution.sandbox import Sandbox

_DESTRUCTIVE_COMMAND_PATTERN = re.compile(
    r"labctl (down|wipe|prune(?! --dry-run))|\brm -|volume rm|(?<!no )(?<!不要 )down -v"
)
_ADVICE_KEY_SUFFIXES = (".hint", ".repair", ".next", ".files", ".engine", ".cfg")
# Replacing a lab needs `down`; the last test checks how that is offered.
_REPLACE_LAB_KEY = "up.conflict.hint"


@pytest.mark.parametrize("lang", LANGUAGES)
def test_no_advice_suggests_a_destructive_command(lang: str) -> None:
    advice = [
        key
        for key in CATALOG
        if key.endswith(_ADVICE_KEY_SUFFIXES) or key[:5] == "next."
    ]
    messages = {key: CATALOG[key][LANGUAGES.index(lang)] for key in advice}
    assert len(messages) > 100
    assert {
        key
        for key, words in messages.items()
        if _DESTRUCTIVE_COMMAND_PATTERN.search(words)
    } == {_REPLACE_LAB_KEY}


@pytest.mark.parametrize(
    ("lang", "warning"), [("en", "deletes its data"), ("zh", "删除它的数据")]
)
def test_down_is_offered_after_the_harmless_way_and_with_a_warning(
    lang: str, warning: str
) -> None:
    with Sandbox() as sandbox:
        sandbox.run("up --lab old", mute=True)
        advice = sandbox.run(f"up --lab old --nodes 5 --lang {lang}").err
    assert re.search(f"--lab NAME.*labctl down --lab old.*{warning}", advice)
