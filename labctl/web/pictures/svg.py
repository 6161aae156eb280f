"""The space-time diagram as SVG: for slides, a README, and, in pieces, the page.

Labels never overlap, and each has an opaque background, so that no arrow strikes
through it.  A label that finds no room is shortened, then left
out; its arrow keeps its title.
"""

from collections.abc import Iterable, Iterator, Mapping
from html import escape
from pathlib import Path
from typing import NamedTuple

from labctl.base.i18n.text import Text, text, text_or_literal
from labctl.web.pictures.boxes import Box, Boxes, width_of
from labctl.web.pictures.client_lanes import CLIENT
from labctl.web.pictures.lane_text import lane_names, mark_text
from labctl.web.pictures.spacetime import (
    LANE_PX,
    ROW_PX,
    Band,
    Layout,
    Mark,
    PlacedArrow,
)
from labctl.web.pictures.thinning import notice

_STYLESHEET_PATH = Path(__file__).parents[1] / "frontend" / "stage" / "diagram.css"
_PHASE_WIDTH = 150  # how wide a phase's shade is
_LINE_HEIGHT = 16  # how high a line of text is
_NAMED_PHASES = ("discovery", "synchronization", "broadcast")
_LABEL_POSITIONS = (0.5, 0.35, 0.65, 0.25, 0.75)  # fractions of an arrow


class Piece(NamedTuple):
    """An SVG fragment that can be rendered independently of the rest."""

    layer: int  # 0 bands, 1 lines, 2 marks, 3 labels
    top: int
    bottom: int
    markup: str


class Label(NamedTuple):
    """A text and its position; the text is empty if there was no room."""

    text: str
    box: Box


class Labels(NamedTuple):
    """The placed labels of a diagram."""

    arrows: tuple[Label, ...]  # in the order of the layout's
    marks: tuple[Label, ...]
    bands: tuple[Label, ...]


def svg(layout: Layout, title: str, lang: str) -> str:
    """Return the diagram as a standalone SVG, with colours and background."""
    size = f'viewBox="0 0 {layout.width} {layout.height}"'
    head = f'<svg xmlns="http://www.w3.org/2000/svg" {size} class="spacetime"'
    name = escape(title)
    description = escape(
        text(Text("picture.desc", {"arrows": len(layout.arrows)}), lang)
    )
    parts = [
        f'{head} width="{layout.width}" height="{layout.height}" role="img"',
        f' aria-label="{name}"><title>{name}</title><desc>{description}</desc>',
        SVG_MARKERS,
        f"<style>{_STYLESHEET_PATH.read_text(encoding='utf-8')}</style>",
        '<rect class="paper" width="100%" height="100%"/>',
        *_lanes_markup(layout, lang),
        *(piece.markup for piece in sorted(pieces(layout, lang, with_titles=True))),
        *_focus_markup(layout),
    ]
    return "\n".join([*parts, "</svg>\n"])


SVG_MARKERS = (
    "<defs>"
    + "".join(
        f'<marker id="to-{name}" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7"'
        f' markerHeight="7" orient="auto">'
        f'<path class="{name}" d="M0 0L8 4L0 8z"/></marker>'
        for name in ("election", "sync", "broadcast", CLIENT)
    )
    + "</defs>"
)


def _lanes_markup(layout: Layout, lang: str) -> Iterator[str]:
    for lane, name in lane_names(layout, lang).items():
        x = layout.lanes[lane]
        end = layout.height - ROW_PX
        yield f'<line class="lane" x1="{x}" y1="52" x2="{x}" y2="{end}"/>'
        yield f'<text class="node" x="{x}" y="30">{escape(name)}</text>'


def _focus_markup(layout: Layout) -> Iterator[str]:
    if focus := layout.focus:
        x = layout.lanes[focus.sid]
        yield (
            f'<circle data-focus="{focus.number}" cx="{x}" cy="{focus.y}" r="13"'
            ' style="fill:none;stroke:var(--fault);stroke-width:4"/>'
            f'<text class="node" x="{x - 40}" y="{focus.y + 20}"'
            f' style="fill:var(--fault)">e{focus.number}</text>'
        )


def pieces(layout: Layout, lang: str, *, with_titles: bool = False) -> Iterator[Piece]:
    """Yield the SVG fragments (except lanes), each with its vertical range.

    With `with_titles`, each arrow gets a description for screen readers.
    """
    labels = place_labels(layout, lang)
    names = lane_names(layout, lang)
    for band, label in zip(layout.bands, labels.bands, strict=True):
        yield Piece(0, band.top, band.bottom, _band_markup(band, label, layout, lang))
    for y, elapsed in layout.times:
        markup = f'<text class="time" x="14" y="{y + 4}">t+{elapsed:.2f}</text>'
        yield Piece(0, y - ROW_PX, y + ROW_PX, markup)
    for item, label in zip(layout.arrows, labels.arrows, strict=True):
        top, bottom = sorted((item.y1, item.y2))
        numbers = " ".join(map(str, item.arrow.ids))
        description = _arrow_description(item, names, lang) if with_titles else ""
        yield Piece(
            1, top - ROW_PX, bottom + ROW_PX, _arrow_markup(item, numbers, description)
        )
        if label.text:
            kind = f"label {item.arrow.purpose}"
            label_svg = _label_markup(label, kind, f' data-n="{numbers}"')
            yield Piece(3, int(label.box.top), int(label.box.bottom), label_svg)
    for mark, label in zip(layout.marks, labels.marks, strict=True):
        markup = _mark_markup(mark, layout.lanes[mark.sid], names, label, lang)
        yield Piece(2, mark.y - ROW_PX, mark.y + ROW_PX, markup)
    for y, count in layout.gaps:
        words = text(notice(count), lang)
        markup = f'<text class="notice" x="14" y="{y + 4}">{escape(words)}</text>'
        yield Piece(3, y - ROW_PX, y + ROW_PX, markup)


def place_labels(layout: Layout, lang: str) -> Labels:
    """Place every label: states first, then faults, then messages."""
    boxes = Boxes()
    if layout.lane_width < LANE_PX:  # on a phone, words could run over the edges
        boxes.add(Box(-LANE_PX, 0, 0, layout.height))
        boxes.add(Box(layout.width, 0, layout.width + LANE_PX, layout.height))
    for x in layout.lanes.values():
        boxes.add(Box(x - 40, 12, x + 40, 36))  # the names of the nodes
    for mark in layout.marks:
        x = layout.lanes[mark.sid]
        boxes.add(Box(x - 10, mark.y - 10, x + 10, mark.y + 10))
    marks = [
        _mark_label(mark, layout.lanes[mark.sid], boxes, lang) for mark in layout.marks
    ]
    bands = [_band_label(band, layout, boxes, lang) for band in layout.bands]
    arrows = [_arrow_label(item, layout.lane_width, boxes) for item in layout.arrows]
    return Labels(tuple(arrows), tuple(marks), tuple(bands))


def _mark_label(mark: Mark, x: int, occupied: Boxes, lang: str) -> Label:
    _, words = mark_text(mark, lang)
    width = width_of(words)
    sides = (x + 14 + width / 2, x - 14 - width / 2)
    return _place_label([(words, side, mark.y) for side in sides], occupied)


def _place_label(places: Iterable[tuple[str, float, float]], occupied: Boxes) -> Label:
    for caption, x, y in places:
        half = width_of(caption) / 2
        box = Box(x - half, y - _LINE_HEIGHT / 2, x + half, y + _LINE_HEIGHT / 2)
        if occupied.is_free(box):
            occupied.add(box)
            return Label(caption, box)
    return Label("", Box(0, 0, 0, 0))


def _band_label(band: Band, layout: Layout, occupied: Boxes, lang: str) -> Label:
    """Label a fault, or a phase of the last lane; other spans get a tooltip."""
    if band.kind == "fault":
        name = band_name(band, lang)
        x = layout.left + 8 + width_of(name) / 2
    elif band.kind in _NAMED_PHASES and band.sid == [*layout.lanes][-1]:
        name = text(Text(f"PhaseChanged.{band.kind}"), lang)
        x = layout.lanes[band.sid] + 14 + width_of(name) / 2
    else:
        return Label("", Box(0, 0, 0, 0))
    places = [(name, x, band.top + 12 + row * _LINE_HEIGHT) for row in range(3)]
    return _place_label(places, occupied)


def _arrow_label(placed: PlacedArrow, lane_width: int, occupied: Boxes) -> Label:
    arrow, x1, y1, x2, y2 = placed
    times = f" ×{arrow.repeats}" if arrow.repeats > 1 else ""
    span = abs(x2 - x1) / lane_width or 1
    near = (0.5 / span, 1 - 0.5 / span)  # in the first gap, in the last
    # On a phone a label would hide its arrow, so it is short and above it.
    is_narrow = lane_width < LANE_PX
    short = arrow.label.partition(" ")[0] if arrow.purpose == CLIENT else arrow.kind
    places = (
        (caption + times, x1 + (x2 - x1) * part, y1 + (y2 - y1) * part - 12 * is_narrow)
        for caption in (arrow.label, short)[is_narrow:]
        for part in ((*near, *_LABEL_POSITIONS) if span > 1 else _LABEL_POSITIONS)
    )
    return _place_label(places, occupied)


def band_name(band: Band, lang: str) -> str:
    """Return the label of a shaded time span."""
    if band.kind == "epoch":
        epoch, leader = band.details
        return text(Text("picture.epoch", {"epoch": epoch, "leader": leader}), lang)
    if band.kind == "fault":
        name, kind, targets = band.details
        kind_text = text_or_literal(f"page.fault.{kind}", kind)
        params = {"fault": name, "kind": kind_text, "where": targets}
        return text(Text("picture.fault", params), lang)
    if band.kind == "session":
        return text(Text("picture.session", {"name": band.details[0]}), lang)
    return text(Text(f"picture.{band.kind}", {"node": band.sid}), lang)


def _band_markup(band: Band, label: Label, layout: Layout, lang: str) -> str:
    height = band.bottom - band.top
    name = band_name(band, lang)
    style = "why" if band.kind == "fault" else "word"
    markup = _label_markup(label, style) if label.text else ""
    if band.kind == "epoch":
        x = layout.left - 24
        width = 18
        rotation = f'transform="translate({x + 13},{band.top + height / 2})rotate(-90)"'
        if height > width_of(name):
            markup = f'<text class="ribbon" {rotation}>{escape(name)}</text>'
    elif band.sid is not None:
        width = _PHASE_WIDTH * layout.lane_width // LANE_PX
        x = layout.lanes[band.sid] - width // 2
    else:
        x = layout.left
        width = layout.lane_width * len(layout.lanes)
    rect = f'x="{x}" y="{band.top}" width="{width}" height="{height}" rx="3"'
    return (
        f'<g class="band {band.kind}"><title>{escape(name)}</title>'
        f"<rect {rect}/>{markup}</g>"
    )


def _mark_markup(
    mark: Mark, x: int, names: Mapping[int, str], label: Label, lang: str
) -> str:
    glyph, words = mark_text(mark, lang)
    return (
        f'<g class="mark {mark.state}" data-n="{mark.number}">'
        f"<title>{escape(names[mark.sid])} {glyph} {words} · e{mark.number}</title>"
        f'<circle cx="{x}" cy="{mark.y}" r="10"/>'
        f'<text class="glyph" x="{x}" y="{mark.y + 4}">{glyph}</text>'
        f"{_label_markup(label, 'word') if label.text else ''}</g>"
    )


def _label_markup(label: Label, kind: str, attributes: str = "") -> str:
    """Draw a label exactly as wide as its box, whatever the reader's font."""
    box = label.box
    width = box.right - box.left
    size = f'width="{width:.0f}" height="{_LINE_HEIGHT}"'
    return (
        f'<g class="plate {kind}"{attributes}>'
        f'<rect x="{box.left:.0f}" y="{box.top:.0f}" {size} rx="3"/>'
        f'<text x="{box.left + 3:.0f}" y="{box.bottom - 4:.0f}"'
        f' textLength="{width - 6:.0f}">'
        f"{escape(label.text)}</text></g>"
    )


def _arrow_description(placed: PlacedArrow, names: Mapping[int, str], lang: str) -> str:
    arrow = placed.arrow
    target = (
        "n?" if arrow.target is None else names.get(arrow.target, f"n{arrow.target}")
    )
    params = {"from": names[arrow.source], "to": target, "what": arrow.label}
    key = "picture.arrow" if arrow.received else "picture.lost"
    description = text(Text(key, params), lang)
    return f"<desc>{escape(description)} · e{arrow.sent}</desc>"


def _arrow_markup(placed: PlacedArrow, numbers: str, description: str) -> str:
    arrow = placed.arrow
    lost_class = "" if arrow.received else " lost"
    tip_x = placed.x2 - (2 if placed.x2 > placed.x1 else -2)  # short of the lane's line
    cross_svg = ""
    if lost_class:
        cross_svg = f'<text class="cross" x="{placed.x2}" y="{placed.y2 + 4}">✕</text>'
    return (
        f'<g class="arrow {arrow.purpose}{lost_class}" data-n="{numbers}">'
        f"<title>{escape(arrow.label)}</title>{description}"
        f'<path d="M{placed.x1} {placed.y1}L{tip_x} {placed.y2}"'
        f' marker-end="url(#to-{arrow.purpose})"/>{cross_svg}</g>'
    )
