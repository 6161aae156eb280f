"""Translatable text: a catalog key and its parameters, rendered when it is shown.

All user-facing output is a `Text`, so code and tests need no language. Only this
package looks at a text's key; logic uses the value that the text was chosen from.
"""

import re
from collections.abc import Hashable, Mapping
from functools import cache
from itertools import groupby
from operator import attrgetter
from typing import NamedTuple, Self

from labctl.base.i18n.catalog import Catalog, key_location
from labctl.base.i18n.markup import Piece, parse_markup

ENGLISH = "en"
CHINESE = "zh"
LANGUAGES = (ENGLISH, CHINESE)

CATALOG = Catalog()

_LIST_SEPARATORS = (", ", "、")
_EMPTY_LIST_TEXTS = ("none", "无")
_PLAIN = (str, int)  # most params: they are shown as they are
_FIELD_PATTERN = r"(\{\{|\{[^{}]+\})"
_PLURAL_PATTERN = r"(\{(\w+)\}[a-z ]+)\(s\)"  # {count} more line(s)


_NO_PARAMS: Mapping[str, object] = {}


class Text(NamedTuple):
    """A catalog key with the parameters to fill in.

    A parameter is a string, a number, another `Text`, or a tuple of server ids (shown
    as `n1, n2`) or of strings (`svg, html`). `{typed path}` inserts a parameter with
    shell quoting. `{lab}` after a command selects the current lab.
    """

    key: str
    params: Mapping[str, object] = _NO_PARAMS

    def with_params(self, **params: object) -> Self:
        """Return this text with parameters added or replaced."""
        return self._replace(params={**self.params, **params})

    def variant(self, pattern: str) -> "Text | None":
        """Return a related text, such as `short.{}`; None if the catalog lacks it."""
        key = pattern.format(self.key)
        return Text(key, self.params) if key in CATALOG else None

    def fingerprint(self, *names: str) -> Hashable:
        """Return a value for finding repeats; only the named parameters count."""
        return self.key, repr([self.params.get(name) for name in names])


def text_or_literal(
    key: str, literal: str, params: Mapping[str, object] = _NO_PARAMS
) -> Text:
    """Return the text for `key`, or `literal` if the catalog has no such key."""
    return Text(key, params) if key in CATALOG else Text("as-is", {"text": literal})


def text(message: Text, lang: str, lab: str = "") -> str:
    """Render a text in a language; `lab` is ` --lab NAME` where that is needed."""
    key, values = message
    if not values:
        return _render_without_params(key, lang, lab)
    template = _template(key, lang)
    params = _format_params(template, values, lang, lab)
    return _filled(key, _with_plurals(template, params), params)


def pieces(message: Text, lang: str, lab: str = "") -> list[Piece]:
    """Render a text like `text`, in pieces with the roles that its markup gives."""
    key, values = message
    params = _format_params(_template(key, lang), values, lang, lab)
    template = _with_plurals(CATALOG.marked_up(key)[LANGUAGES.index(lang)], params)
    rendered = []
    for source, role in parse_markup(template):
        for part in re.split(_FIELD_PATTERN, source):
            value = values.get(part[1:-1]) if part.startswith("{") else None
            if isinstance(value, Text):
                inner = pieces(value, lang, lab)
                rendered += [Piece(piece.text, piece.role or role) for piece in inner]
            else:
                rendered.append(Piece(_filled(key, part, params), role))
    runs = groupby((piece for piece in rendered if piece.text), attrgetter("role"))
    return [Piece("".join(piece.text for piece in run), role) for role, run in runs]


def _filled(key: str, template: str, params: Mapping[str, object]) -> str:
    try:
        return template.format_map(params)
    except KeyError as value:
        raise KeyError(f"{key_location(key)}: {key} is given no {value}") from value


def _format_params(
    template: str, values: Mapping[str, object], lang: str, lab: str
) -> dict[str, object]:
    params: dict[str, object] = {"lab": lab}
    params |= {
        name: value if isinstance(value, _PLAIN) else _format_param(value, lang, lab)
        for name, value in values.items()
    }
    if "{typed " in template:
        params |= _quoted_params(values)
    return params


def _with_plurals(template: str, params: Mapping[str, object]) -> str:
    if "(s)" not in template:
        return template
    singular_params = {name for name, value in params.items() if value in (1, "1")}
    return re.sub(
        _PLURAL_PATTERN,
        lambda match: match[1] + ("" if match[2] in singular_params else "s"),
        template,
    )


def translations(message: Text) -> list[str]:
    """Return a text in both languages, or once if they are equal."""
    texts = [text(message, lang) for lang in LANGUAGES]
    return texts[:1] if texts[0] == texts[1] else texts


@cache
def _render_without_params(key: str, lang: str, lab: str) -> str:
    return _template(key, lang).format_map({"lab": lab})


@cache
def _template(key: str, lang: str) -> str:
    if key not in CATALOG:
        raise KeyError(f"there is no text {key}: add it to a file in labctl/base/i18n")
    return CATALOG[key][LANGUAGES.index(lang)]


def _quoted_params(params: Mapping[str, object]) -> dict[str, str]:
    """Return the parameters shell-quoted; a tuple gives one argument per item."""
    from labctl.base.i18n.quoting import join_command  # few texts need quoting

    return {
        f"typed {name}": join_command(value if isinstance(value, tuple) else (value,))
        for name, value in params.items()
    }


def _format_param(value: object, lang: str, lab: str) -> object:
    if isinstance(value, Text):
        return text(value, lang, lab)
    if isinstance(value, tuple | frozenset):
        column = LANGUAGES.index(lang)
        all_strings = all(isinstance(item, str) for item in value)
        names = value if all_strings else [f"n{sid}" for sid in sorted(value)]
        return _LIST_SEPARATORS[column].join(names) or _EMPTY_LIST_TEXTS[column]
    return value
