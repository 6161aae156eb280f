"""A space-time diagram for a book: a few lanes, short labels, notes and one highlight.

Its arrows and their vertical order are those of `labctl export`.
"""

import math
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import NamedTuple

from labctl.web.pictures.client_lanes import CLIENT as CLIENT_PURPOSE
from labctl.web.pictures.messages import Arrow
from labctl.web.pictures.spacetime import Point, ends_of, place_points
from tools.figures.canvas import (
    BAD,
    CLIENT,
    GOOD,
    INK,
    KEY,
    SERVER,
    SOFT,
    WIDTH,
    Canvas,
    Words,
)

CLIENT_ROLE = ("client", "客户端")
_HEAD_Y = 40
_FIRST_Y = 76
_LABEL_OFFSET = 10  # above its arrow
_REQUEST_GAP = 14  # above a client's request, so that "after" is visible
_LOST_DROP = 18


class Lane(NamedTuple):
    """A client, a server, or several servers drawn as one."""

    name: Words
    x: int
    role: Words = ""  # written above the name; "leader" is drawn as a crown
    sids: tuple[int, ...] = ()  # none for a client


@dataclass
class Message:
    """An arrow between two lanes, which are given by their index."""

    arrow: Arrow
    label: Words
    is_key: bool = False
    along: float = 0.5  # where the label is, from the start of the arrow
    reach: float = 0.7  # how far a lost message gets


class Span(NamedTuple):
    """A tinted area between two points."""

    first: Point
    last: Point | None  # None: to the end
    left: float
    right: float
    style: str
    title: Words = ""  # at its left edge


class Timeline:
    """Collects what a diagram shows, and then draws it."""

    def __init__(self, lanes: Sequence[Lane]) -> None:
        self.lanes = lanes
        self.messages: list[Message] = []
        self.notes: dict[Point, tuple[Words, str, float]] = {}  # text, tone, x
        self.disks: dict[Point, Words] = {}  # with a caption on the left
        self.crowns: list[Point] = []
        self.bands: list[Span] = []
        self.bars: list[Span] = []
        self.cuts: list[tuple[float, Point, Point | None]] = []  # x, from, to
        self.gaps: dict[Point, int] = {}  # extra room above a point

    def note(
        self, point: Point, words: Words, tone: str = SOFT, x: float | None = None
    ) -> Point:
        """Add a note in a row of its own; it is on its lane unless `x` is given."""
        self.notes[point] = (words, tone, x or self.lanes[point.lane].x)
        return point

    def bar(self, first: Point, last: Point | None, tone: str) -> None:
        """Thicken the lane of `first` between two points."""
        x = self.lanes[first.lane].x
        self.bars.append(Span(first, last, x - 4, x + 4, f"{tone} box"))

    def band(
        self, first: Point, last: Point | None, tone: str, title: Words = ""
    ) -> None:
        """Tint all lanes between two points."""
        self.bands.append(Span(first, last, 7, WIDTH - 7, f"{tone} area", title))

    def draw(self, canvas: Canvas) -> int:
        """Draw the timeline, and return its height."""
        point_y = self._place(canvas)
        bottom = max(point_y.values()) + 24

        def y_of(point: Point | None) -> float:
            return point_y[point] if point else bottom

        for first, last, left, right, style, title in self.bands:
            size = (right - left, y_of(last) - y_of(first) - 3)
            canvas.rect((left, y_of(first)), size, style)
            if title:
                heading, _, rest = canvas.translate(title).partition("\n")
                canvas.text((left + 9, y_of(first) + 18), heading, f"{INK} b start")
                middle = y_of(first) + 28 + canvas.size_of(rest)[1] / 2
                canvas.text((left + 9, middle), rest, f"{SOFT} start")
        for lane in self.lanes:
            _draw_lane(canvas, lane, bottom)
        for first, last, left, right, style, _ in self.bars:
            size = (right - left, y_of(last) - y_of(first))
            canvas.rect((left, y_of(first)), size, style, 4)
        for x, first, last in self.cuts:
            canvas.line((x, y_of(first)), (x, y_of(last)), f"{BAD} dash thick")
        ends = [self._ends(message, point_y) for message in self.messages]
        for message, (start, end) in zip(self.messages, ends, strict=True):
            if message.arrow.received:
                canvas.arrow(start, end, _tone(message))
            else:
                canvas.line(start, end, _tone(message))
                canvas.cross(end, KEY if message.is_key else BAD)
        for message, (start, end) in zip(self.messages, ends, strict=True):
            _draw_label(canvas, message, start, end, has_halo=not self.bands)
        for point, caption in self.disks.items():
            x, y = self.lanes[point.lane].x, point_y[point]
            canvas.disk((x, y))
            canvas.text((x - 13, y), caption, f"{GOOD} end")
        for point in self.crowns:
            canvas.crown((self.lanes[point.lane].x, point_y[point]))
        for point, (words, tone, x) in self.notes.items():
            canvas.note((x, point_y[point]), words, tone)
        return round(bottom + 10)

    def _place(self, canvas: Canvas) -> dict[Point, float]:
        arrows = [message.arrow for message in self.messages]
        points = {*self.notes, *self.disks, *self.crowns}
        points |= {p for arrow in arrows for p in ends_of(arrow)}
        points |= {p for s in (*self.bands, *self.bars) for p in (s.first, s.last) if p}
        points |= {p for _, first, last in self.cuts for p in (first, last) if p}
        half = {p: canvas.size_of(note[0])[1] / 2 for p, note in self.notes.items()}
        gaps = {ends_of(a)[0]: _REQUEST_GAP for a in arrows if a.kind == "REQUEST"}
        lost = {ends_of(arrow)[0] for arrow in arrows if not arrow.received}
        for above, point in pairwise(sorted(points)):
            shares_row = above[:2] == point[:2]
            if (above in half or point in half) and not shares_row:
                room = half.get(above, 6) + half.get(point, 10) + 7
                room += _REQUEST_GAP // 2 * (point in gaps)
                room += _LOST_DROP * (above in lost)
                gaps[point] = round(room)
        for point, gap in self.gaps.items():
            gaps[point] = gaps.get(point, 0) + gap
        rows = place_points(points, arrows, gaps)
        top = min(rows.values())
        first_y = _FIRST_Y + max(0, half.get(min(points), 0) - 8)
        return {point: first_y + y - top for point, y in rows.items()}

    def _ends(self, message: Message, point_y: dict[Point, float]):
        start, *arrival = ends_of(message.arrow)
        x1, y1 = self.lanes[start.lane].x, point_y[start]
        x2 = self.lanes[message.arrow.target].x
        if not arrival:
            return (x1, y1), (x1 + (x2 - x1) * message.reach, y1 + _LOST_DROP)
        is_on_bar = any(bar.first.lane == arrival[0].lane for bar in self.bars)
        margin = 4 if is_on_bar else 1
        return (x1, y1), (x2 - math.copysign(margin, x2 - x1), point_y[arrival[0]])


def _tone(message: Message) -> str:
    if message.is_key:
        return KEY
    is_clients = message.arrow.purpose == CLIENT_PURPOSE
    return CLIENT if is_clients and message.arrow.kind != "FORWARD" else SERVER


def _draw_lane(canvas: Canvas, lane: Lane, bottom: float) -> None:
    canvas.line((lane.x, _HEAD_Y), (lane.x, bottom), f"{SOFT} faint")
    if lane.sids:
        canvas.server((lane.x, _HEAD_Y), lane.name, leads=lane.role == "leader")
    else:
        canvas.client((lane.x, _HEAD_Y), lane.name)
    if lane.role and lane.role != "leader":
        canvas.text((lane.x, _HEAD_Y - 25), lane.role, f"{SOFT} small")


def _draw_label(
    canvas: Canvas, message: Message, start, end, *, has_halo: bool
) -> None:
    """Write a label along its arrow."""
    if not message.label:
        return
    (x1, y1), (x2, y2) = start, end
    angle = math.atan((y2 - y1) / (x2 - x1))
    x = x1 + (x2 - x1) * message.along + _LABEL_OFFSET * math.sin(angle)
    y = y1 + (y2 - y1) * message.along - _LABEL_OFFSET * math.cos(angle)
    style = _tone(message) + " b" * message.is_key + " halo" * has_halo
    canvas.text((x, y), message.label, style, math.degrees(angle))
