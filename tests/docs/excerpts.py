"""Compares the lines that a page shows with the lines that a command printed.

A page may show an excerpt: a line `…` stands for one or more lines of the output.
A command with nothing below it shows none of its output.
"""

import re
from collections import Counter
from collections.abc import Iterator
from difflib import SequenceMatcher
from functools import cache
from itertools import pairwise

GAP_MARKER = "…"
_SIMILARITY_MIN = 0.5  # below this, two lines are not versions of each other
_CONTINUATION_INDENT = " " * 11  # the text of a field goes on under its own start
_NUMBER_PATTERN = re.compile(r"0x[0-9a-f]+|\d+")
_TIME_PATTERN = r"t\+\d+\.\d\d"
# All that may differ between two runs of a transcript on real servers.
_VARYING_TEXT_PATTERN = re.compile(
    rf"""
    {_TIME_PATTERN}
    | (?<=answered\ in\ )\d+(?=\ ms)
    | (?<=:)\d{{4,5}}\b            # a port
    | \b0x[0-9a-f]{{15,16}}\b      # a session id; a zxid is shorter
    """,
    re.VERBOSE,
)


def matches(shown: list[str], printed: list[str]) -> bool:
    """Return whether the page shows exactly these lines, in this order."""
    if not shown:
        return True
    positions = {0}  # how many printed lines the shown ones so far can stand for
    for line in shown:
        if line == GAP_MARKER:
            positions = set(range(min(positions) + 1, len(printed) + 1))
        else:
            positions = {at + 1 for at in positions if printed[at : at + 1] == [line]}
        if not positions:
            return False
    return len(printed) in positions


def matches_real_run(shown: list[str], printed: list[str]) -> bool:
    """Like `matches`, but times, ports, session ids and the order may differ."""
    if not shown:
        return True
    expected = Counter(masked(line) for line in shown if line != GAP_MARKER)
    actual = Counter(masked(line) for line in printed)
    return expected <= actual if GAP_MARKER in shown else expected == actual


def masked(line: str) -> str:
    """Mask the values in a line that vary on real servers, and their padding."""
    return " ".join(_VARYING_TEXT_PATTERN.sub("#", line).split())


def with_wrong_numbers(
    shown: list[str], *, real_run: bool = False
) -> Iterator[list[str]]:
    """Yield copies of the lines, each with one of their numbers increased.

    Node names, counts, epochs and zxids are all numbers.  With `real_run`, the numbers
    that vary on real servers are left alone.
    """
    for index, line in enumerate(shown):
        varying_spans = (
            [match.span() for match in _VARYING_TEXT_PATTERN.finditer(line)]
            if real_run
            else []
        )
        for number in _NUMBER_PATTERN.finditer(line):
            if any(start <= number.start() < end for start, end in varying_spans):
                continue
            if number[0].startswith("0x"):
                raised = hex(int(number[0], 16) + 1)
            else:
                raised = str(int(number[0]) + 1).zfill(len(number[0]))
            new_line = line[: number.start()] + raised + line[number.end() :]
            yield [*shown[:index], new_line, *shown[index + 1 :]]


def updated_excerpt(shown: list[str], printed: list[str]) -> list[str]:
    """Return the excerpt of the new output that best matches the page's old one."""
    if matches(shown, printed):
        return shown
    if GAP_MARKER not in shown:
        return printed
    keep: set[int] = set()
    # The start and the end of the output count as lines that match each other.
    pairs = [(-1, -1), *_align_lines(shown, printed), (len(shown), len(printed))]
    for (old, new), (next_old_index, next_new_index) in pairwise(pairs):
        keep.add(new)
        if GAP_MARKER not in shown[old + 1 : next_old_index]:
            keep.update(range(new, next_new_index))
    for index, line in enumerate(printed):
        if index and line.startswith(_CONTINUATION_INDENT) and index - 1 in keep:
            keep.add(index)
    return _excerpt(printed, keep)


def _excerpt(printed: list[str], keep: set[int]) -> list[str]:
    """Return the kept lines; a blank line is shown only between two of them."""
    lines: list[str] = []
    for index, line in enumerate(printed):
        needed = {index} if line else {index - 1, index + 1}
        if needed <= keep:
            lines.append(line)
        elif lines[-1:] != [GAP_MARKER]:
            lines.append(GAP_MARKER)
    return lines


def _align_lines(shown: list[str], printed: list[str]) -> tuple[tuple[int, int], ...]:
    """Pair old lines with new ones, in order, for the greatest total similarity."""

    @cache
    def best_alignment(old: int, new: int) -> tuple[float, tuple[tuple[int, int], ...]]:
        if old == len(shown) or new == len(printed):
            return 0, ()
        options = [best_alignment(old, new + 1), best_alignment(old + 1, new)]
        similarity = _similarity(shown[old], printed[new])
        if shown[old] not in (GAP_MARKER, "") and similarity > _SIMILARITY_MIN:
            score, pairs = best_alignment(old + 1, new + 1)
            options.insert(0, (score + similarity**4, ((old, new), *pairs)))
        return max(options, key=lambda option: option[0])

    for new in reversed(range(len(printed))):  # fill the cache without deep recursion
        best_alignment(0, new)
    return best_alignment(0, 0)[1]


def _similarity(old: str, new: str) -> float:
    words = (re.findall(r"[a-zA-Z0-9]+|\S", masked(line)) for line in (old, new))
    return SequenceMatcher(None, *words, autojunk=False).ratio()
