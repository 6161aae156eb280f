"""Lays out a space-time diagram: a lane per node, message arrows, shaded spans.

Time runs downwards. By default it is logical time: each event is drawn below its node's
previous event and below the send event of any message it receives, so every arrow
points down. All functions are pure.
"""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from labctl.events.cluster_state import ClusterState
from labctl.events.recording import Recording
from labctl.narration.timeline import fold, start_state
from labctl.pictures.messages import Arrow, merge_votes, message_arrows

ROW_PX = 24  # pixels
TOP_PX = 64  # pixels
LEFT_PX = 108  # pixels
LANE_PX = 236  # pixels
_PHONE_WIDTH_PX = 350  # pixels
_PHONE_LEFT_PX = 26  # pixels
_PHONE_LANE_MIN_PX = 44  # pixels
EVENTS_MAX = 10_000
_CONTEXT_RECORDS = 30  # records before a moment that are drawn with it
_FAULT_TARGETS_MAX = 4  # links or nodes of a fault that are named
_GAP_MAX_PX = 10 * ROW_PX  # of real time: a longer silence is cut to this
_MS_PER_ROW = 20.0


class Mark(NamedTuple):
    """A node's state change in the diagram, drawn as a symbol and a label."""

    number: int
    sid: int
    y: int
    state: str


class Band(NamedTuple):
    """A shaded time span on one lane, or on all lanes if sid is None."""

    kind: str  # down | paused | fault | election | discovery | … | epoch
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
    lanes: Mapping[int, int]  # sid: x
    row_y: Sequence[int]  # of each record; [0] is the beginning
    arrows: tuple[PlacedArrow, ...]
    marks: tuple[Mark, ...]
    bands: tuple[Band, ...]
    times: tuple[tuple[int, float], ...]  # y, seconds since the beginning
    left_out: int  # records beyond the cap
    left: int = LEFT_PX  # where the lanes begin
    lane_width: int = LANE_PX  # how wide each is


class Scope(NamedTuple):
    """A range of a recording: the numbers of its first and last record."""

    first: int
    last: int


def full_scope(run: Recording) -> Scope:
    """Return the scope that covers all records."""
    return Scope(1, len(run.records))


def scope_around(run: Recording, number: int) -> Scope:
    """Return the scope of one record and those shortly before it."""
    return Scope(max(1, number - _CONTEXT_RECORDS), min(len(run.records), number + 1))


def layout(run: Recording, scope: Scope, *, real: bool = False) -> Layout:
    """Return the diagram of this part of a run; `real` scales it by time."""
    last = min(scope.last, scope.first + EVENTS_MAX - 1)
    messages = [
        arrow if arrow.received <= last else arrow._replace(received=0)
        for arrow in merge_votes(message_arrows(run))
        if scope.first <= arrow.sent <= last
    ]
    states = [start_state(run), *(state for _, state in fold(run))]
    span = Scope(scope.first, last)
    row_y = _row_positions(run, span, messages, states, real=real)
    sids = sorted((*run.voters, *run.observers))
    lanes = {
        sid: LEFT_PX + LANE_PX // 2 + column * LANE_PX
        for column, sid in enumerate(sids)
    }
    placed = [_place_arrow(arrow, lanes, row_y) for arrow in messages]
    bottom = row_y[last] + 2 * ROW_PX
    return Layout(
        width=LEFT_PX + LANE_PX * len(sids) + 20,
        height=bottom + ROW_PX,
        lanes=lanes,
        row_y=row_y,
        arrows=tuple(filter(_points_down, placed)),
        marks=tuple(_state_marks(states, row_y, span)),
        bands=tuple(_shaded_bands(states, row_y, span, bottom)),
        times=tuple(_time_labels(run, row_y, span)),
        left_out=scope.last - last,
    )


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


def _row_positions(
    run: Recording,
    scope: Scope,
    messages: list[Arrow],
    states: list[ClusterState],
    *,
    real: bool,
) -> list[int]:
    """Return each record's y coordinate; an undrawn one gets the previous one's."""
    ends = {end for arrow in messages for end in (arrow.sent, arrow.received) if end}
    sender: dict[int, list[int]] = {}
    for arrow in messages:
        sender.setdefault(arrow.received, []).append(arrow.sent)
    row_y = [TOP_PX] * (len(run.records) + 1)
    last_y: dict[int, int] = {}
    y = TOP_PX
    before = run.records[scope.first - 1].at_ms
    for number in range(scope.first, scope.last + 1):
        record = run.records[number - 1]
        changed_node = _changed_node(states[number - 1], states[number])
        if number in ends or changed_node is not None:
            sid = record.node if changed_node is None else changed_node
            lower_bounds = [y, last_y.get(sid, TOP_PX) + ROW_PX]
            lower_bounds += [row_y[sent] + ROW_PX for sent in sender.get(number, ())]
            if real:
                elapsed = (record.at_ms - before) / _MS_PER_ROW * ROW_PX
                lower_bounds.append(y + min(max(0, int(elapsed)), _GAP_MAX_PX))
            y = max(lower_bounds)
            before = record.at_ms
            last_y[sid] = y
        row_y[number] = y
    return row_y


def _changed_node(before: ClusterState, after: ClusterState) -> int | None:
    """Return the node whose state changed, if any."""
    for sid, peer in after.peers.items():
        if peer is not before.peers[sid] and peer.status != before.peers[sid].status:
            return sid
    return None


def _place_arrow(
    arrow: Arrow, lanes: Mapping[int, int], row_y: Sequence[int]
) -> PlacedArrow:
    x1 = lanes[arrow.source]
    y1 = row_y[arrow.sent]
    x2 = x1 + LANE_PX // 2
    if arrow.target is not None:
        x2 = lanes.get(arrow.target, x2)
    if arrow.received:
        return PlacedArrow(arrow, x1, y1, x2, row_y[arrow.received])
    stub_x = x1 + (LANE_PX * 2 // 5 if x2 > x1 else -LANE_PX * 2 // 5)
    return PlacedArrow(arrow, x1, y1, stub_x, y1 + ROW_PX // 2)


def _state_marks(
    states: Sequence[ClusterState], row_y: Sequence[int], scope: Scope
) -> list[Mark]:
    return [
        Mark(number, sid, row_y[number], states[number].peers[sid].status)
        for number in range(scope.first, scope.last + 1)
        if (sid := _changed_node(states[number - 1], states[number])) is not None
    ]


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


def _points_down(placed: PlacedArrow) -> bool:
    """Whether an arrow points down or never arrives; large batches can break this."""
    return not placed.arrow.received or placed.y2 > placed.y1


def _time_labels(
    run: Recording, row_y: Sequence[int], scope: Scope
) -> list[tuple[int, float]]:
    out: list[tuple[int, float]] = []
    for number in range(scope.first, scope.last + 1):
        if not out or row_y[number] >= out[-1][0] + 2 * ROW_PX:
            elapsed = (run.records[number - 1].at_ms - run.records[0].at_ms) / 1000
            out.append((row_y[number], elapsed))
    return out
