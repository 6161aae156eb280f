"""`labctl replay`: narrate a recorded run again, at any speed or step by step."""

import sys
import time
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.glyphs import GLYPHS
from labctl.base.console.line import STORY, Line
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.events.recording import Recording
from labctl.core.narration.narrator.java import java_log
from labctl.core.narration.timeline import Timeline, narrated

_IDLE_MAX_S = 3.0  # a longer time without events is shortened


class TimeRange(NamedTuple):
    """A part of a run, in seconds from its beginning."""

    from_s: float = 0.0
    to_s: float = float("inf")


def narrated_lines(
    run: Recording, console: Console, period: TimeRange
) -> list[tuple[int, Line]]:
    """Return the numbered lines of a time range that the console's level shows."""
    start_ms = run.records[0].at_ms
    java = java_log(console.release, brief=console.level == STORY)
    return [
        (number, line)
        for number, _, line in narrated(run, java)
        if (line.is_shown_at(console.level) or line.bare)
        and period.from_s <= (line.at_ms - start_ms) / 1000 <= period.to_s
    ]


def replay(run: Recording, console: Console, period: TimeRange, speed: float) -> None:
    """Narrate a time range; `speed` 2 is twice as fast, 0 does not wait at all."""
    _print_header(run, console)
    previous_ms = 0.0
    for number, line in narrated_lines(run, console, period):
        is_paced = speed and previous_ms
        gap_s = (line.at_ms - previous_ms) / 1000 / speed if is_paced else 0.0
        if gap_s > _IDLE_MAX_S:
            console.note(Text("replay.idle", {"idle": f"{gap_s * speed:.0f}"}))
        time.sleep(min(max(gap_s, 0.0), _IDLE_MAX_S))
        previous_ms = line.at_ms
        console.narrate(line, tag=f"e{number}")
        if console.gone:
            return


def step(run: Recording, console: Console, period: TimeRange) -> None:
    """Replay one line for each Enter; `b` goes back one line and its node states."""
    timeline = Timeline(run)
    lines = narrated_lines(run, console, period)
    _print_header(run, console)
    console.note(Text("replay.step"))
    index = -1
    while True:
        key = "" if index < 0 else (sys.stdin.readline() or "q").strip().lower()
        if key == "q":
            return
        if key == "b":
            index -= 1
            if index < 0:
                console.note(Text("replay.start"))
                index = 0
            console.note(Text("replay.back", {"number": lines[index][0]}))
        else:
            index += 1
        if index >= len(lines):
            console.result(Mark.NONE, Text("replay.end"))
            return
        number, line = lines[index]
        console.narrate(line, tag=f"e{number}")
        with console.indented():
            console.print(_states_line(timeline, number))


def _states_line(timeline: Timeline, number: int) -> Content:
    """Return the nodes' states after an event, as one line of glyphs."""
    peers = timeline.at(number).peers
    return [
        Styled(f"n{sid} {GLYPHS[peer.status]}  ", peer.status)
        for sid, peer in sorted(peers.items())
    ]


def _print_header(run: Recording, console: Console) -> None:
    first = run.records[0].at_ms
    last = run.records[-1].at_ms
    console.origin_ms = first
    duration = f"{(last - first) / 1000:.1f}"
    params = {"id": run.name, "events": len(run.records), "took": duration}
    console.heading(Text("replay.head", params))
    console.gap()
