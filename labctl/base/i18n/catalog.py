"""The text catalog, loaded lazily: `labctl --help` needs only two of its files.

Each catalog file in this folder covers one subject, in a format for editing by hand:

    # the last line of a narration
    verdict.yes
    en quorum: yes ({up}/{all} voters)
    zh 达到法定人数（{up}/{all} 台）

A text holds words and a little markup (`markup.py`), but no layout. A two-line text has
two lines in each language. `{up}` is a parameter; both languages must use the same
parameters. Where the key is itself the English sentence, `zh` is enough. `{count}
line(s)` is shown as `1 line` or `2 lines`, except in `page.` and `tab.` phrases, which
a browser fills in.

The files in `diagnosis/i18n/` have more syntax: `.repair` is a suffix to the key above
it, a line that starts with `~` is a pattern for the log reader, and `{@step.copy}`
inserts another text.
"""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path

from labctl.base.i18n.markup import without_markup

# The files that most commands need are read first.
_COMMON_FILES = (
    "help labels lab errors cluster election zab life service faults step why settings"
    " sim summary edits glossary pictures web data"
).split()
_LANGUAGE_TAGS = ("en", "zh")
_KEY_REFERENCE = r"\{@([\w.-]+)\}"
FOLDER = Path(__file__).parent
_DIAGNOSIS_FOLDER = FOLDER.parents[1] / "diagnosis" / "i18n"
_ALL_FILES = (*sorted(FOLDER.glob("*.txt")), *sorted(_DIAGNOSIS_FOLDER.glob("*.txt")))
CATALOG_FILES = tuple(
    dict.fromkeys([*(FOLDER / f"{name}.txt" for name in _COMMON_FILES), *_ALL_FILES])
)

Translations = tuple[str, str]  # English, 简体中文


class Catalog(Mapping[str, Translations]):
    """English and Chinese texts by key; files are read until the key is found."""

    def __init__(self) -> None:
        self._translations: dict[str, Translations] = {}
        self._unread_files = iter(CATALOG_FILES)

    def __getitem__(self, key: str) -> Translations:
        """Return a text's words in both languages; KeyError if no file has it."""
        english, chinese = self.marked_up(key)
        return without_markup(english), without_markup(chinese)

    def marked_up(self, key: str) -> Translations:
        """Return a text in both languages, with its markup."""
        while key not in self._translations and self._read_next_file():
            pass
        english, chinese = self._translations[key]
        if "{@" in english:
            english = re.sub(_KEY_REFERENCE, lambda m: self.marked_up(m[1])[0], english)
            chinese = re.sub(_KEY_REFERENCE, lambda m: self.marked_up(m[1])[1], chinese)
        return english, chinese

    def __iter__(self) -> Iterator[str]:
        while self._read_next_file():
            pass
        return iter(self._translations)

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def below(self, prefix: str) -> list[str]:
        """Return the suffixes of all catalog keys that begin with the prefix."""
        return [key.removeprefix(prefix) for key in self if key.startswith(prefix)]

    def _read_next_file(self) -> bool:
        path = next(self._unread_files, None)
        if path is not None:
            self._translations.update(
                parse_catalog(path.read_text(encoding="utf-8"), path.name)
            )
        return path is not None


def parse_catalog(source: str, file: str) -> dict[str, Translations]:
    """Parse a catalog file; ValueError names the invalid line."""
    entries: dict[str, list[str | None]] = {}
    columns: list[str | None] = []
    record = ""
    for number, line in enumerate(source.split("\n"), 1):
        tag = line[:3].rstrip()
        if tag in _LANGUAGE_TAGS:
            if not columns:
                raise ValueError(f"{file}:{number}: no key stands above {line!r}")
            column = _LANGUAGE_TAGS.index(tag)
            before = columns[column]
            columns[column] = line[3:] if before is None else f"{before}\n{line[3:]}"
        elif line and line[0] not in "#~":
            if line[0] == ".":
                key = record + line
            else:
                key = record = line
            if key in entries:
                raise ValueError(f"{file}:{number}: {key!r} stands here twice")
            entries[key] = columns = [None, None]
    texts: dict[str, Translations] = {}
    for key, pair in entries.items():
        english, chinese = pair
        if english is None and " " in key:
            english = key
        if english is None or chinese is None:
            missing = _LANGUAGE_TAGS[english is not None]
            reason = f"{key!r} has no line that begins with {missing!r}"
            raise ValueError(f"{file}:{_line_number(key, source)}: {reason}")
        texts[key] = english, chinese
    return texts


def key_location(key: str) -> str:
    """Return the file and line where a key is defined."""
    for path in CATALOG_FILES:
        if number := _line_number(key, path.read_text(encoding="utf-8")):
            return f"{path.relative_to(FOLDER.parents[2]).as_posix()}:{number}"
    return "nowhere"


def _line_number(key: str, source: str) -> int:
    record = ""
    for number, line in enumerate(source.split("\n"), 1):
        if key in (line, record + line):
            return number
        if line[:1] not in "#~." and line[:3].rstrip() not in _LANGUAGE_TAGS:
            record = line
    return 0
