"""The shapes and colours that all figures share.

A figure is as wide as a phone. A client is round, a server is square, the leader has a
crown, and the one thing that matters is orange and bold.
"""

import math
from html import escape
from unicodedata import east_asian_width

WIDTH = 360
_ZOOM = 1.2  # where the page has room
LINE_HEIGHT = 16

Words = str | tuple[str, str]  # the same in both languages, or English and Chinese
XY = tuple[float, float]

# Tones are CSS classes. Each sets a colour (--c) and a tint for areas (--t).
INK, SOFT, SERVER, CLIENT, KEY, GOOD, BAD, GOLD = (
    "ink soft srv cli key good bad gold".split()
)
_PALETTE = {  # colour and tint on a light page, then on a dark one
    INK: ("#22272e", "#fcfbf8", "#e8e6e1", "#1a1d22"),
    SOFT: ("#5c6570", "#efeeea", "#a4abb3", "#272b32"),
    SERVER: ("#1d5c96", "#e1edf8", "#86bff0", "#1d3045"),
    CLIENT: ("#6b3fa0", "#eee6f8", "#c3a6f0", "#332a48"),
    KEY: ("#b83c05", "#ffe6d2", "#ffa463", "#472a18"),
    GOOD: ("#186a45", "#ddf1e5", "#6fd3a2", "#19372b"),
    BAD: ("#b01e3a", "#fbe4e7", "#ff8f9f", "#44222a"),
    GOLD: ("#8a6200", "#fbefc6", "#ecc555", "#3b3318"),
}
_RULES = (
    "text{font:13px -apple-system,'Segoe UI',Roboto,Arial,'PingFang SC',"
    "'Microsoft YaHei','Noto Sans CJK SC',sans-serif;fill:var(--c);text-anchor:middle}"
    ".b{font-weight:600}.big{font-size:15px}.small{font-size:12px}"
    ".start{text-anchor:start}.end{text-anchor:end}"
    ".halo{stroke:var(--p);stroke-width:4;stroke-linejoin:round;paint-order:stroke}"
    ".box,.area{fill:var(--t)}.paper{fill:var(--p)}.solid{fill:var(--c)}"
    "path{stroke-linecap:round;stroke-linejoin:round}.line{fill:none}"
    ".box,.line,.edge{stroke:var(--c);stroke-width:1.4}.line.key,.thick{stroke-width:2.4}"
    ".faint{stroke-opacity:.3}.dash{stroke-dasharray:4 5}"
)


def _colours(offset: int) -> str:
    tones = "".join(
        f".{tone}{{--c:{values[offset]};--t:{values[offset + 1]}}}"
        for tone, values in _PALETTE.items()
    )
    return f"svg{{--p:{_PALETTE[INK][offset + 1]}}}{tones}"


_STYLE = f"{_colours(0)}@media(prefers-color-scheme:dark){{{_colours(2)}}}{_RULES}"


def text_width(line: str) -> float:
    """Estimate the width of 13 px text, generously, since readers' fonts differ."""
    return math.fsum(map(_character_width, line))  # `sum` changed in Python 3.12


def _character_width(char: str) -> float:
    if east_asian_width(char) in "WF":
        return 13
    if char in " ,.:;'/()Iijlftr":
        return 4.3
    return 9.6 if char.isupper() or char in "mw" else 7.7


def _n(value: float) -> str:
    return f"{round(value, 1):g}"


class Canvas:
    """One figure in one language. Later shapes cover earlier ones."""

    def __init__(self, lang: str) -> None:
        self.lang = lang
        self.parts: list[str] = []

    def svg(self, height: int, description: str) -> str:
        """Return the file; `description` is its text alternative."""
        size = f'width="{WIDTH * _ZOOM:.0f}" height="{height * _ZOOM:.0f}"'
        lines = [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height}"'
            f' {size} role="img" lang="{self.lang}">',
            f"<title>{escape(description, quote=False)}</title>",
            f"<style>{_STYLE}</style>",
            f'<rect class="soft paper edge faint" x="1" y="1" width="{WIDTH - 2}"'
            f' height="{_n(height - 2)}" rx="10"/>',
            *self.parts,
            "</svg>\n",
        ]
        return "\n".join(lines)

    def translate(self, words: Words) -> str:
        if isinstance(words, str):
            return words
        english, chinese = words
        return chinese if self.lang == "zh" else english

    def size_of(self, words: Words) -> XY:
        """Return the width and height of a note."""
        lines = self.translate(words).split("\n")
        return max(map(text_width, lines)) + 16, len(lines) * LINE_HEIGHT + 6

    def text(self, at: XY, words: Words, style: str = INK, angle: float = 0) -> None:
        """Write lines of text, centred on `at`."""
        x, y = at
        lines = self.translate(words).splitlines()
        turn = f' transform="rotate({_n(angle)} {_n(x)} {_n(y)})"' if angle else ""
        for index, line in enumerate(lines):
            baseline = y + 4.5 + (index - (len(lines) - 1) / 2) * LINE_HEIGHT
            self.parts.append(
                f'<text class="{style}" x="{_n(x)}" y="{_n(baseline)}"{turn}>'
                f"{escape(line, quote=False)}</text>"
            )

    def rect(self, corner: XY, size: XY, style: str, radius: float = 6) -> None:
        (x, y), (width, height) = corner, size
        self.parts.append(
            f'<rect class="{style}" x="{_n(x)}" y="{_n(y)}" width="{_n(width)}"'
            f' height="{_n(height)}" rx="{_n(radius)}"/>'
        )

    def box(self, at: XY, size: XY, style: str, radius: float = 6) -> None:
        """Draw a rectangle centred on `at`."""
        self.rect((at[0] - size[0] / 2, at[1] - size[1] / 2), size, style, radius)

    def path(self, data: str, style: str) -> None:
        self.parts.append(f'<path class="{style}" d="{data}"/>')

    def line(self, start: XY, end: XY, style: str) -> None:
        self.path(f"M{_xy(start)}L{_xy(end)}", f"{style} line")

    def arrow(self, start: XY, end: XY, style: str, bend: XY | None = None) -> None:
        """Draw an arrow; it is curved towards `bend`, if given."""
        before = bend or start
        angle = math.atan2(end[1] - before[1], end[0] - before[0])
        length = 11 if KEY in style else 9

        def behind(distance: float, turn: float = 0) -> str:
            x = end[0] - distance * math.cos(angle + turn)
            return _xy((x, end[1] - distance * math.sin(angle + turn)))

        curve = f"Q{_xy(bend)} " if bend else "L"
        self.path(f"M{_xy(start)}{curve}{behind(7)}", f"{style} line")
        head = f"M{_xy(end)}L{behind(length, 0.42)} {behind(length, -0.42)}z"
        self.path(head, f"{style} solid")

    def cross(self, at: XY, tone: str = BAD) -> None:
        corner = _xy((at[0] - 5, at[1] - 5))
        self.path(f"M{corner}l10 10m0-10l-10 10", f"{tone} line thick")

    def note(self, at: XY, words: Words, tone: str = SOFT) -> None:
        """Write text on a tinted plate, moved inwards if it would touch the frame."""
        width, height = self.size_of(words)
        x = min(max(at[0], width / 2 + 7), WIDTH - width / 2 - 7)
        self.box((x, at[1]), (width, height), f"{tone} box faint", 8)
        self.text((x, at[1]), words, INK if tone == SOFT else tone)

    def client(self, at: XY, name: str) -> None:
        self.box(at, (32, 32), f"{CLIENT} box", 16)
        self.text(at, name, f"{CLIENT} b big")

    def server(
        self, at: XY, name: Words, tone: str = SERVER, *, leads: bool = False
    ) -> None:
        width = max(42, text_width(self.translate(name)) * 1.2 + 16)
        self.box(at, (width, 30), f"{tone} box")
        self.text(at, name, f"{tone} b big")
        if leads:
            self.crown((at[0], at[1] - 23))

    def crown(self, at: XY) -> None:
        corner = _xy((at[0] - 8, at[1] + 6))
        self.path(f"M{corner}l-2-11 6 4 4-7 4 7 6-4-2 11z", f"{GOLD} box")

    def disk(self, at: XY) -> None:
        corner = _xy((at[0] - 8, at[1] - 5))
        outline = "a8 3.5 0 0 1 16 0v10a8 3.5 0 0 1-16 0za8 3.5 0 0 0 16 0"
        self.path(f"M{corner}{outline}", f"{GOOD} box")


def _xy(point: XY) -> str:
    return f"{_n(point[0])} {_n(point[1])}"
