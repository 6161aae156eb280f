"""A finding of the doctor: its severity, location, explanation and repair."""

from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import CATALOG, Text, text
from labctl.diagnosis.notation import Notation, settings_in
from node.config.config_keys import hide_secret

FIX = "fix"
CONSIDER = "consider"
FINE = "fine"
UNREAD_KEY = "unread"
JAVA_ONLY = "java-refuses"  # this lab's own node may start all the same
NO_SETTINGS = Text("doctor.unread.settings")
EMPTY_VALUE = Text("doctor.empty-value")


class Finding(NamedTuple):
    """One finding of a `labctl doctor` check."""

    severity: str  # fix | consider | fine
    key: str  # its words are doctor.KEY, doctor.KEY.why, doctor.KEY.repair
    where: str = ""  # file:line, or ""
    params: Mapping[str, object] = {}
    notation: Notation = Notation()
    other_repair: Text | None = None  # replaces the usual repair

    @property
    def what(self) -> Text:
        """The description of the finding."""
        return Text(f"doctor.{self.key}", self._printable_params)

    def why(self, lang: str) -> str | None:
        """Return why the finding matters; None if that is obvious."""
        return self._text("why", lang)

    def repair(self, lang: str) -> str | None:
        """Return the suggested fix, in the syntax of the user's config format."""
        if self.other_repair:
            return escape_controls(text(self.other_repair, lang))
        advice = self._text("repair", lang)
        if advice and self.notation.place and settings_in(advice):
            placed = self.notation.place.with_params(advice=advice)
            return escape_controls(text(placed, lang))
        return advice and self.notation.rewrite(advice)

    def marked_up_repair(self, lang: str) -> Text | str:
        """Return the repair with its commands marked, unless it was rewritten."""
        usual = Text(f"doctor.{self.key}.repair", self._printable_params)
        message = self.other_repair or usual
        repair = self.repair(lang) or ""
        return message if repair and repair == text(message, lang) else repair

    def brief(self, lang: str) -> str:
        """Return a one-line form of the finding, with the setting it recommends."""
        return self.notation.rewrite(self._text("brief", lang) or "")

    def params_except(self, *names: str) -> str:
        """Return the other parameters as a string, for comparing findings."""
        return repr([item for item in self.params.items() if item[0] not in names])

    def _text(self, part: str, lang: str) -> str | None:
        key = f"doctor.{self.key}.{part}"
        return text(Text(key, self._printable_params), lang) if key in CATALOG else None

    @property
    def _printable_params(self) -> dict[str, object]:
        return {name: _printable(value) for name, value in self.params.items()}


def fix(key: str, where: str, /, **params: object) -> Finding:
    """Return a finding that must be fixed."""
    return Finding(FIX, key, where, params)


def consider(key: str, where: str, /, **params: object) -> Finding:
    """Return advice about something that works but could be better."""
    return Finding(CONSIDER, key, where, params)


def unread(name: str | Text) -> Finding:
    """Return a finding for a relevant input that could not be read."""
    return consider(UNREAD_KEY, "", name=name)


def quoted(content: str) -> str | Text:
    """Quote a file's content so that spaces show, or say that it is empty."""
    content = content.strip("\n")
    return repr(content) if content else EMPTY_VALUE


def _printable(value: object) -> object:
    if isinstance(value, Text):
        return value._replace(
            params={k: _printable(v) for k, v in value.params.items()}
        )
    if isinstance(value, tuple):
        return tuple(map(_printable, value))
    if isinstance(value, str | Path):
        return escape_controls(hide_secret(str(value)))
    return value


def escape_controls(raw: str) -> str:
    r"""Return the text with control characters as numbers: a line break is \x0a.

    \n could be mistaken for a Windows folder whose name begins with n.
    """
    if raw.isprintable():
        return raw
    return "".join(c if c.isprintable() else f"\\x{ord(c):02x}" for c in raw)
