"""Messages hold words and mark their commands; the console does the layout."""

import re

import pytest

from labctl.base.i18n.markup import COMMAND, STRONG, Piece, parse_markup, without_markup
from labctl.base.i18n.text import CATALOG, Text, pieces, text
from tests.support.suggested_commands import suggested_commands

# The comments of generated files, and the words that a search looks for.
_NOT_PRINTED = ("render.", "asked.", "told.", "synonyms")
_LAYOUT_PATTERN = re.compile(r"^ |\S {2,}\S", re.MULTILINE)


def printed_templates():
    keys = [key for key in CATALOG if not key.startswith(_NOT_PRINTED)]
    return [(key, template) for key in keys for template in CATALOG.marked_up(key)]


def test_markup_gives_roles_and_leaves_the_words():
    template = "**Run** `labctl why`, not ``why``: ▲ LEADING"
    assert parse_markup(template) == (
        Piece("Run", STRONG),
        Piece(" "),
        Piece("labctl why", COMMAND),
        *map(Piece, (", not ", "`", "why", "`", ": ")),
        Piece("▲ LEADING", "LEADING"),
    )
    assert without_markup(template) == "Run labctl why, not `why`: ▲ LEADING"


def test_open_markup_is_refused():
    with pytest.raises(ValueError, match="left open"):
        parse_markup("run `labctl why")


def test_nested_text_keeps_its_roles_and_its_lab():
    heal = Text("repair.heal", {"fault": "f1"})
    message = Text("why.repair.commands", {"commands": heal})
    rendered = pieces(message, "en", " --lab a")
    assert rendered[0] == Piece("labctl heal f1 --lab a", COMMAND)
    assert "".join(piece.text for piece in rendered) == text(message, "en", " --lab a")


def test_no_message_pads_a_label_or_indents_itself():
    padded = {
        key for key, words in printed_templates() if _LAYOUT_PATTERN.search(words)
    }
    assert padded == set()


def test_every_suggested_command_is_marked():
    unmarked = {
        (key, command)
        for key, template in printed_templates()
        for piece in parse_markup(template)
        if piece.role != COMMAND
        for command in suggested_commands(piece.text)
    }
    assert unmarked == set()
