"""Finds the mutants that pass an assignment's check, and fail a longer search.

A simulated run depends only on what the student's code returns. So a mutant that
answers all calls of a run as the right file did is not simulated on that run.
"""

from collections.abc import Callable, Mapping, MutableMapping, Sequence
from enum import StrEnum
from hashlib import sha256
from typing import Any, NamedTuple


class Played(NamedTuple):
    """The result of one file on one run."""

    failure: str  # its kind; "" if the file kept every property
    calls: Any = None  # into the file, with their results


class Subject(NamedTuple):
    """A track, for mutation. A run is any value whose `repr` identifies it."""

    designs: Mapping[str, str]  # the texts of differently built right files, by name
    check_runs: Sequence[Any]  # a file passes the check if it passes all of these
    random_run: Callable[[int], Any]  # by seed
    play: Callable[[str, Any], Played]  # a file's text on a run
    repeats: Callable[[str, Any], bool]  # whether a file answers `Played.calls` alike
    shorten: Callable[[str, Any], str]  # the commands of a failing run, shrunk


class Fate(StrEnum):
    """What became of a mutant."""

    CAUGHT = "caught"  # by the check
    SURVIVED = "survived"  # the check and the search
    ESCAPED = "escaped"  # it passes the check, but is wrong


class Outcome(NamedTuple):
    """A mutant's fate, and the evidence."""

    fate: Fate
    failure: str = ""
    run: Any = None  # the one that failed


class Search:
    """Judges the mutants of one right file."""

    def __init__(
        self,
        subject: Subject,
        right: str,
        seeds: range,
        results: MutableMapping[str, Played],
    ) -> None:
        """`results` keeps what has been played, and may come from an earlier search."""
        self._subject = subject
        self._right = right
        self._random_runs = [subject.random_run(seed) for seed in seeds]
        self._results = results

    def failures_of_right_file(self) -> list[tuple[str, Any]]:
        """Return each failure with its run: either the file or the run is wrong."""
        runs = (*self._subject.check_runs, *self._random_runs)
        results = ((self._play(self._right, run).failure, run) for run in runs)
        return [(failure, run) for failure, run in results if failure]

    def judge(self, mutant: str, plays_max: int) -> Outcome:
        """Check a mutant; then play up to so many random runs in which it differs."""
        for run in self._subject.check_runs:
            if self._differs(mutant, run) and (
                failure := self._play(mutant, run).failure
            ):
                return Outcome(Fate.CAUGHT, failure, run)
        runs = [run for run in self._random_runs if self._differs(mutant, run)]
        # Each mutant has its own order, so that similar ones cover more runs together.
        runs.sort(key=lambda run: _key(mutant, run))
        for run in runs[:plays_max]:
            if failure := self._play(mutant, run).failure:
                return Outcome(Fate.ESCAPED, failure, run)
        return Outcome(Fate.SURVIVED)

    def _differs(self, mutant: str, run: Any) -> bool:
        right = self._play(self._right, run)
        return not right.failure and not self._subject.repeats(mutant, right.calls)

    def _play(self, text: str, run: Any) -> Played:
        key = _key(text, run)
        if key not in self._results:
            played = self._subject.play(text, run)
            is_right = text == self._right
            self._results[key] = played if is_right else Played(played.failure)
        return self._results[key]


def _key(text: str, run: Any) -> str:
    return sha256(repr((text, run)).encode()).hexdigest()
