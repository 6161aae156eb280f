"""The course's order of exercises, from which the next one is recommended."""

from collections.abc import Container, Sequence

from labctl.classroom.exercises.exercise import Exercise

# Each chapter's exercises, in order, without the optional ones.
CHAPTER_OF = {
    "start-order": 2,
    "next-in-line": 3,
    "disk-loss": 4,
    "trunc-uncommitted": 5,
    "split-brain-impossible": 6,
    "session-expiry": 7,
    "herd-effect": 8,
    "stale-read": 9,
    "lost-update": 9,
    "ambiguous-write": 10,
    "paused-holder": 10,
    "observers": 11,
    "reconfig": 12,
    "bug-counting": 13,
    "write-rules": 14,
    "write-recipes": 15,
    "write-election": 16,
    "write-zab": 17,
}
# The teacher's lesson covers chapters 2 and 3 with exercises of its own.
_SAME_TOPIC = (("start-order", "first-quorum"), ("next-in-line", "kill-leader"))


def next_exercise(
    exercises: Sequence[Exercise],
    begun: Container[str],
    finished: set[str],
    just_finished: str = "",
) -> Exercise | None:
    """Return a begun exercise, the course's next one, or else the easiest that is left.

    `exercises` are sorted by difficulty. Whoever has just finished an exercise of the
    course is led onwards, not back to one that they left out.
    """
    covered = set(finished)
    for pair in _SAME_TOPIC:
        if not finished.isdisjoint(pair):
            covered.update(pair)
    remaining = {item.id: item for item in exercises if item.id not in covered}
    ready = [
        item
        for item in remaining.values()
        if remaining.keys().isdisjoint(item.requires)
    ]
    course = list(CHAPTER_OF)
    later = course[course.index(just_finished) :] if just_finished in course else []
    candidates = [
        *(remaining[name] for name in later if name in remaining),
        *(item for item in ready if item.id in begun),
        *(remaining[name] for name in CHAPTER_OF if name in remaining),
        *ready,
        *(item for item in exercises if item.id not in finished),
    ]
    return candidates[0] if candidates else None
