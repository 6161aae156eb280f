"""Lays out a space-time diagram: a lane per client and node, arrows, shaded spans.

Time runs downwards. By default it is logical time: each event is drawn below its lane's
previous event and below the send event of any message it receives, so every arrow
points down. All functions are pure.
"""

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import VerbGiven, subject_of
from labctl.core.events.recording import Recording
from labctl.core.narration.timeline import fold, start_state
from labctl.web.pictures.client_lanes import ClientLanes, client_lanes
from labctl.web.pictures.messages import (
    NOTIFICATION,
    Arrow,
    merge_votes,
    message_arrows,
)
from labctl.web.pictures.thinning import Gap, Thinned, thin_for
from node.events.events import (
    ElectionDecided,
    ElectionStarted,
    LeaderEstablished,
    Record,
)

ROW_PX = 24  # pixels
TOP_PX = 64  # pixels
LEFT_PX = 108  # pixels
LANE_PX = 236  # pixels
_PHONE_WIDTH_PX = 350  # pixels
_PHONE_LEFT_PX = 26  # pixels
_PHONE_LANE_MIN_PX = 44  # pixels
_CONTEXT_RECORDS = 30  # records before a moment that are drawn with it
_ELECTION_RECORDS_MAX = 400  # likewise, before the outcome of an election
_FAULT_TARGETS_MAX = 4  # links or nodes of a fault that are named
_GAP_MAX_PX = 10 * ROW_PX  # of real time: a longer silence is cut to this
_MS_PER_ROW = 20.0
_CLIENT_MARK_STEP = 2  # after the arrows of the same record
_NOTICE_STEP = 3  # after all else
_NOTICE_PX = ROW_PX * 3 // 2  # above and below the notice of a gap
_NO_LANE = -100  # of that notice


class Point(NamedTuple):
    """A moment on one lane. Points are drawn in their natural order."""

    number: int  # of the record
    step: float  # orders the points of one record
    lane: int


class Mark(NamedTuple):
    """A change of a node's state or of a client's, drawn as a symbol and a label."""

    number: int
    sid: int  # or a client's lane
    y: int
    state: str


class Band(NamedTuple):
    """A shaded time span on one lane, or on all lanes if sid is None."""

    kind: str  # down | paused | fault | election | discovery | … | epoch | session
    sid: int | None
    details: tuple[str, ...] = ()  # epoch and leader, or a fault's id, kind and targets
    top: int = 0
    bottom: int = 0


class PlacedArrow(NamedTuple):
    """An arrow with its coordinates; a lost one stops short of its target."""

    arrow: Arrow
    x1: int
    y1: int
    x2: int
    y2: int


class Layout(NamedTuple):
    """A whole diagram in pixels."""

    width: int
    height: int
    lanes: Mapping[int, int]  # x, by sid or client's lane
    names: Mapping[int, str]  # likewise; "" for the lane that unnamed clients share
    row_y: Sequence[int]  # of each record; [0] is the beginning
    arrows: tuple[PlacedArrow, ...]
    marks: tuple[Mark, ...]
    bands: tuple[Band, ...]
    times: tuple[tuple[int, float], ...]  # y, seconds since the beginning
    gaps: tuple[tuple[int, int], ...]  # y, and the number of events left out there
    left: int = LEFT_PX  # where the lanes begin
    lane_width: int = LANE_PX  # how wide each is
    focus: Mark | None = None  # the highlighted record


class Scope(NamedTuple):
    """A range of a recording: the numbers of its first and last record."""

    first: int
    last: int


def full_scope(run: Recording) -> Scope:
    """Return the scope that covers all records."""
    return Scope(1, len(run.records))


def scope_around(run: Recording, number: int) -> Scope:
    """Return the scope of one record and those shortly before it.

    The outcome of an election comes with the votes that led to it.
    """
    first = number - _CONTEXT_RECORDS
    if is_election_outcome(run.records[number - 1]):
        first = _election_start(run, number)
    return Scope(max(1, first), min(len(run.records), number + 1))


def is_election_outcome(record: Record) -> bool:
    """Return whether the record says who has won an election."""
    return isinstance(record.event, ElectionDecided | LeaderEstablished)


def _election_start(run: Recording, outcome: int) -> int:
    """Return the number of the command before the node began to look for a leader."""
    sid = run.records[outcome - 1].node
    earliest = max(1, outcome - _ELECTION_RECORDS_MAX)
    has_started = False
    for number in range(outcome, earliest, -1):
        record = run.records[number - 1]
        if isinstance(record.event, ElectionStarted) and record.node == sid:
            has_started = True
        elif has_started and isinstance(record.event, VerbGiven | LeaderEstablished):
            return number
    return earliest


def layout(
    run: Recording,
    scope: Scope,
    *,
    real: bool = False,
    focus: int = 0,
    thinned: Thinned | None = None,
) -> Layout:
    """Return the diagram of this part of a run; `real` scales it by time.

    The record numbered `focus` is highlighted, and idle nodes are then left out.
    `thinned` is what remains of a long run, if the caller has that already.
    """
    thinned = thinned or thin_for(run.records, *scope)
    if not thinned.gaps:
        return _layout(run, scope, (), real=real, focus=focus)
    short_run = run._replace(records=tuple(thinned.records))
    span = Scope(*thinned.positions(*scope))
    focus = focus and thinned.positions(focus, focus)[0]
    diagram = _layout(short_run, span, thinned.gaps, real=real, focus=focus)
    return _renumbered(diagram, thinned.numbers)


def _renumbered(diagram: Layout, numbers: Sequence[int]) -> Layout:
    """Give the diagram of a thinned run the numbers of the whole run."""
    number_at = [0, *numbers]

    def renumbered(arrow: Arrow) -> Arrow:
        return arrow._replace(
            sent=number_at[arrow.sent],
            received=number_at[arrow.received],
            ids=tuple(number_at[position] for position in arrow.ids),
        )

    row_y: list[int] = []
    for y, (number, following) in zip(
        diagram.row_y, pairwise([*number_at, numbers[-1] + 1]), strict=True
    ):
        row_y += [y] * (following - number)
    focus = diagram.focus
    return diagram._replace(
        row_y=row_y,
        arrows=tuple(it._replace(arrow=renumbered(it.arrow)) for it in diagram.arrows),
        marks=tuple(it._replace(number=number_at[it.number]) for it in diagram.marks),
        focus=focus and focus._replace(number=number_at[focus.number]),
    )


def _layout(
    run: Recording, span: Scope, gaps: Sequence[Gap], *, real: bool, focus: int
) -> Layout:
    clients = client_lanes(run)
    if focus:
        arrows = _arrows_around(run, clients, span, focus)
        span = span._replace(last=max([span.last, *(x.received for x in arrows)]))
    else:
        arrows = arrows_in(run, clients, span)
    states = [start_state(run), *(state for _, state in fold(run))]
    hidden = {number for gap in gaps for number in range(gap.first, gap.last + 1)}
    arrows = [arrow for arrow in arrows if hidden.isdisjoint(arrow.ids)]
    marked = _marked_points(states, clients, span)
    marked = {point: it for point, it in marked.items() if point.number not in hidden}
    notices = {
        Point(gap.last, _NOTICE_STEP, _NO_LANE): gap.left_out
        for gap in gaps
        if span.first <= gap.last <= span.last
    }
    points = {*marked, *notices, *(end for arrow in arrows for end in ends_of(arrow))}
    focus_point = _focus_point(run, focus, points) if focus else None
    if focus_point:
        points.add(focus_point)
    room = _real_time_gaps(run, points, span) if real else {}
    room |= dict.fromkeys(notices, _NOTICE_PX)
    ordered = sorted(points) if notices else []
    room |= {
        after: _NOTICE_PX for point, after in pairwise(ordered) if point in notices
    }
    point_y = place_points(points, arrows, room)
    row_y = _row_positions(point_y, span, len(run.records))
    used = {point.lane for point in points} | {arrow.target for arrow in arrows}
    names = {lane: name for lane, name in clients.names.items() if lane in used}
    for sid in sorted((*run.voters, *run.observers)):
        if sid in used or not focus:
            names[sid] = f"n{sid}"
    lanes = {
        lane: LEFT_PX + LANE_PX // 2 + column * LANE_PX
        for column, lane in enumerate(names)
    }
    bottom = row_y[span.last] + 2 * ROW_PX
    bands = _shaded_bands(states, row_y, span, bottom)
    for lane, first, last in clients.sessions:
        if lane in lanes and first <= span.last and last >= span.first:
            top = row_y[max(first, span.first - 1)]
            end = row_y[last] if last < span.last else bottom
            bands.append(Band("session", lane, (names[lane],), top, end))
    return Layout(
        width=LEFT_PX + LANE_PX * len(lanes) + 20,
        height=bottom + ROW_PX,
        lanes=lanes,
        names=names,
        row_y=row_y,
        arrows=tuple(_place_arrow(arrow, lanes, point_y) for arrow in arrows),
        marks=tuple(
            Mark(point.number, point.lane, point_y[point], state)
            for point, state in sorted(marked.items())
        ),
        bands=tuple(band for band in bands if band.sid in (None, *lanes)),
        times=tuple(_time_labels(run, row_y, span)),
        gaps=tuple((point_y[point], count) for point, count in notices.items()),
        focus=focus_point and Mark(focus, focus_point.lane, point_y[focus_point], ""),
    )


def _arrows_around(
    run: Recording, clients: ClientLanes, scope: Scope, focus: int
) -> list[Arrow]:
    """Return the messages that explain a record; those in flight do not look lost."""
    longer = scope._replace(last=scope.last + _CONTEXT_RECORDS)
    arrows = [x for x in arrows_in(run, clients, longer) if x.sent <= scope.last]
    record = run.records[focus - 1]
    return _votes_of(record.node, arrows) if is_election_outcome(record) else arrows


def _votes_of(sid: int, arrows: Iterable[Arrow]) -> list[Arrow]:
    """Return the votes that a node exchanged, labelled with their content alone."""
    votes = []
    for arrow in arrows:
        is_own = sid in (arrow.source, arrow.target)
        if arrow.kind == NOTIFICATION and arrow.received and is_own:
            vote = arrow.label.removeprefix(f"{NOTIFICATION} ")
            votes.append(arrow._replace(kind=vote, label=vote))
    return votes


def _focus_point(run: Recording, number: int, points: Iterable[Point]) -> Point | None:
    """Return where a record is drawn, or else a new point on its node's lane."""
    if drawn := [point for point in points if point.number == number]:
        return max(drawn)
    sid = subject_of(run.records[number - 1])
    if sid is None or sid not in (*run.voters, *run.observers):
        return None
    return Point(number, 0, sid)


def arrows_in(run: Recording, clients: ClientLanes, scope: Scope) -> list[Arrow]:
    """Return the messages that servers and clients sent in this part of a run."""
    messages = [arrow for arrow in message_arrows(run) if arrow.sent >= scope.first]
    arrows = [
        arrow if arrow.received <= scope.last else arrow._replace(received=0)
        for arrow in (*merge_votes(messages), *clients.arrows)
        if scope.first <= arrow.sent <= scope.last and _points_down(arrow)
    ]
    return sorted(arrows, key=lambda arrow: (arrow.sent, arrow.steps[0]))


def ends_of(arrow: Arrow) -> tuple[Point, ...]:
    """Return where an arrow starts and, if it arrived, where it ends."""
    start = Point(arrow.sent, arrow.steps[0], arrow.source)
    if not arrow.received or arrow.target is None:
        return (start,)
    return start, Point(arrow.received, arrow.steps[1], arrow.target)


def place_points(
    points: Iterable[Point], arrows: Iterable[Arrow], gaps: Mapping[Point, int]
) -> dict[Point, int]:
    """Return each point's y; `gaps` asks for room above a point, across all lanes."""
    senders: dict[Point, list[Point]] = {}
    for start, *arrivals in map(ends_of, arrows):
        for end in arrivals:
            senders.setdefault(end, []).append(start)
    point_y: dict[Point, int] = {}
    lane_y: dict[int, int] = {}
    y = TOP_PX
    for point in sorted(points):
        above = [lane_y.get(point.lane, TOP_PX)]
        above += [point_y[start] for start in senders.get(point, ())]
        y = max(y + gaps.get(point, 0), max(above) + ROW_PX)
        point_y[point] = lane_y[point.lane] = y
    return point_y


def for_phone(wide_layout: Layout) -> Layout | None:
    """Return a narrow layout for phones, without times; None if it cannot fit."""
    lane_width = (_PHONE_WIDTH_PX - _PHONE_LEFT_PX) // max(1, len(wide_layout.lanes))
    if lane_width < _PHONE_LANE_MIN_PX:
        return None

    def narrow_x(x: int) -> int:
        return _PHONE_LEFT_PX + (x - LEFT_PX) * lane_width // LANE_PX

    return wide_layout._replace(
        width=_PHONE_WIDTH_PX,
        lanes={sid: narrow_x(x) for sid, x in wide_layout.lanes.items()},
        arrows=tuple(
            arrow._replace(x1=narrow_x(arrow.x1), x2=narrow_x(arrow.x2))
            for arrow in wide_layout.arrows
        ),
        times=(),
        left=_PHONE_LEFT_PX,
        lane_width=lane_width,
    )


def _marked_points(
    states: Sequence[ClusterState], clients: ClientLanes, scope: Scope
) -> dict[Point, str]:
    """Return the state that each mark shows."""
    marked = {
        Point(number, 0, sid): states[number].peers[sid].status
        for number in range(scope.first, scope.last + 1)
        if (sid := _changed_node(states[number - 1], states[number])) is not None
    }
    for mark in clients.marks:
        if scope.first <= mark.number <= scope.last:
            marked[Point(mark.number, _CLIENT_MARK_STEP, mark.lane)] = mark.state
    return marked


def _real_time_gaps(
    run: Recording, points: Iterable[Point], scope: Scope
) -> dict[Point, int]:
    """Return the time since the previous point, in pixels."""
    gaps = {}
    before_ms = run.records[scope.first - 1].at_ms
    for point in sorted(points):
        at_ms = run.records[point.number - 1].at_ms
        elapsed_px = int((at_ms - before_ms) / _MS_PER_ROW * ROW_PX)
        gaps[point] = min(max(0, elapsed_px), _GAP_MAX_PX)
        before_ms = at_ms
    return gaps


def _row_positions(point_y: Mapping[Point, int], scope: Scope, count: int) -> list[int]:
    """Return each record's y coordinate; an undrawn one gets the previous one's."""
    row_y = [TOP_PX] * (count + 1)
    for point, y in point_y.items():
        row_y[point.number] = y
    for number in range(scope.first, scope.last + 1):
        row_y[number] = max(row_y[number], row_y[number - 1])
    return row_y


def _changed_node(before: ClusterState, after: ClusterState) -> int | None:
    """Return the node whose state changed, if any."""
    for sid, peer in after.peers.items():
        if peer is not before.peers[sid] and peer.status != before.peers[sid].status:
            return sid
    return None


def _place_arrow(
    arrow: Arrow, lanes: Mapping[int, int], point_y: Mapping[Point, int]
) -> PlacedArrow:
    start, *arrival = ends_of(arrow)
    x1 = lanes[arrow.source]
    y1 = point_y[start]
    x2 = x1 + LANE_PX // 2
    if arrow.target is not None:
        x2 = lanes.get(arrow.target, x2)
    if arrival:
        return PlacedArrow(arrow, x1, y1, x2, point_y[arrival[0]])
    stub_x = x1 + (LANE_PX * 2 // 5 if x2 > x1 else -LANE_PX * 2 // 5)
    return PlacedArrow(arrow, x1, y1, stub_x, y1 + ROW_PX // 2)


def _shaded_bands(
    states: Sequence[ClusterState], row_y: Sequence[int], scope: Scope, bottom: int
) -> list[Band]:
    """Return the shaded spans for downtime, pauses, phases, faults and epochs."""
    band_tops: dict[Band, int] = {}  # of the spans that are still open
    out: list[Band] = []
    for number in range(scope.first - 1, scope.last + 1):
        now = _active_bands(states[number])
        y = row_y[number]
        ended = [band for band in band_tops if band not in now]
        out += [band._replace(top=band_tops.pop(band), bottom=y) for band in ended]
        for band in now:
            band_tops.setdefault(band, y)
    out += [band._replace(top=top, bottom=bottom) for band, top in band_tops.items()]
    visible_bands = [band for band in out if band.bottom > band.top]
    return sorted(visible_bands, key=lambda band: (band.top, band.kind, band.sid))


def _active_bands(state: ClusterState) -> list[Band]:
    bands = []
    for sid, peer in state.peers.items():
        if peer.status in ("DOWN", "PAUSED"):
            bands.append(Band(peer.status.lower(), sid))
        elif peer.phase:
            bands.append(Band(peer.phase, sid))
    for name, fault in state.faults.items():
        fault_targets = [*fault.links] or [f"n{sid}" for sid in fault.nodes]
        targets = ", ".join(fault_targets[:_FAULT_TARGETS_MAX])
        if len(fault_targets) > _FAULT_TARGETS_MAX:
            targets += f" +{len(fault_targets) - _FAULT_TARGETS_MAX}"
        bands.append(Band("fault", None, (name, fault.kind, targets)))
    leader = state.leader()
    if leader is not None:
        bands.append(Band("epoch", None, (str(leader.epoch), f"n{leader.sid}")))
    return bands


def _points_down(arrow: Arrow) -> bool:
    """Whether an arrow points down or never arrives; large batches can break this."""
    sent_step, received_step = arrow.steps
    is_later = (arrow.received, received_step) > (arrow.sent, sent_step)
    return is_later or not arrow.received


def _time_labels(
    run: Recording, row_y: Sequence[int], scope: Scope
) -> list[tuple[int, float]]:
    out: list[tuple[int, float]] = []
    for number in range(scope.first, scope.last + 1):
        if not out or row_y[number] >= out[-1][0] + 2 * ROW_PX:
            elapsed = (run.records[number - 1].at_ms - run.records[0].at_ms) / 1000
            out.append((row_y[number], elapsed))
    return out
