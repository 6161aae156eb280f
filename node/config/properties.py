r"""Java's properties format: what `zoo.cfg` is written in.

`key=value`, `key: value` or `key value`; `#` and `!` begin comments; a trailing
backslash continues the line; inside, backslash escapes (so
`D:\\zookeeper\\data1` means `D:\zookeeper\data1`).
"""

import re
from typing import NamedTuple

_LINE_END = re.compile("\r\n|[\r\n]")  # and nothing else that Unicode calls one
# A key, in which a backslash escapes a separator; then the separator, and a value.
_SETTING = re.compile(r"((?:[^=: \t\f\\]+|\\.?)*)[ \t\f]*[=:]?[ \t\f]*(.*)", re.DOTALL)
_NUMBER_PATTERN = re.compile("[+-]?[0-9]+")
_INTERVAL_PATTERN = re.compile("([+-]?[0-9]{1,10})(ms|s|m|h|d)?", re.IGNORECASE)
_UNIT_MS = {"ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}
FILE_BYTES_MAX = 4 << 20  # no configuration is larger
INT_MIN, INT_MAX = -0x80000000, 0x7FFFFFFF


class Property(NamedTuple):
    """One setting and the line it is on, counted from 1."""

    key: str
    value: str
    line: int


class PropertiesError(ValueError):
    """The file is not in properties format; `line` says where."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


def read_number(text: str, minimum: int = INT_MIN) -> int:
    """Parse a value as a Java `int`; a ValueError says why it is not one."""
    if not _NUMBER_PATTERN.fullmatch(text):
        raise ValueError(f"must be a number, not {text!r}")
    if (number := int(text)) < minimum:
        raise ValueError(f"must be at least {minimum}, not {text}")
    if number > INT_MAX:
        raise ValueError(f"must be at most {INT_MAX}, not {text}")
    return number


def read_interval_ms(text: str) -> int:
    """Parse an interval such as `30m`; a number without a unit means hours."""
    match = _INTERVAL_PATTERN.fullmatch(text)
    if match is None:
        raise ValueError(
            f"must be a number of hours, or end in ms, s, m, h or d, not {text!r}"
        )
    number, unit = match.groups("h")
    return int(number) * _UNIT_MS[unit.lower()]


def decode_settings(data: bytes) -> str:
    """Return a settings file's text; its comments may be in any encoding.

    Text that is not UTF-8 is read as ISO 8859-1, as Java reads everything.
    """
    try:
        return data.decode("utf-8")
    except UnicodeDecodeError:
        if b"\0" in data:  # UTF-16: no line of it would be understood
            raise
        return data.decode("latin-1")


def parse_properties(text: str, *, trim: bool = True) -> list[Property]:
    """Return the settings in file order; a later one of the same key wins."""
    properties = []
    for number, line in _logical_lines(text):
        key, value = _split(line)
        key, value = _unescape(key, number), _unescape(value, number)
        properties.append(Property(key, value.strip() if trim else value, number))
    return properties


def _logical_lines(text: str) -> list[tuple[int, str]]:
    """Join continued lines; drop blanks and comments."""
    lines: list[tuple[int, str]] = []
    partial_line = ""
    started = 0
    for number, raw in enumerate(_LINE_END.split(text), 1):
        line = raw.lstrip(" \t\f")
        if not partial_line:
            if not line or line[0] in "#!":
                continue
            started = number
        backslashes = len(line) - len(line.rstrip("\\"))
        if backslashes % 2:
            partial_line += line[:-1]
            continue
        lines.append((started, partial_line + line))
        partial_line = ""
    if partial_line:
        lines.append((started, partial_line))
    return lines


def _split(line: str) -> tuple[str, str]:
    """Split at the first unescaped separator."""
    match = _SETTING.fullmatch(line)
    assert match is not None  # every part may be empty
    return match[1], match[2]


_ESCAPE_PATTERN = re.compile(r"\\u(.{0,4})|\\(.?)", re.DOTALL)
_ESCAPES = {"t": "\t", "n": "\n", "r": "\r", "f": "\f"}


def _unescape(text: str, line: int) -> str:
    if "\\" not in text:
        return text
    try:
        return _combine_surrogates(_ESCAPE_PATTERN.sub(_escaped_char, text))
    except ValueError:
        raise PropertiesError("Malformed \\uxxxx encoding.", line) from None


def _escaped_char(escape: re.Match[str]) -> str:
    digits, char = escape.groups()
    if digits is None:
        return _ESCAPES.get(char, char)
    if len(digits) != 4:
        raise ValueError(digits)
    return chr(int(digits, 16))


def _combine_surrogates(text: str) -> str:
    """Combine the surrogate pairs that Java writes for characters beyond U+FFFF."""
    return text.encode("utf-16-le", "surrogatepass").decode("utf-16-le", "replace")
