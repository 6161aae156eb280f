"""The course's order of exercises, from which the next one is recommended."""

from collections.abc import Container, Sequence

from labctl.classroom.exercises.exercise import Exercise

# Each chapter's exercises in order, and then its optional ones.
_CHAPTERS = {
    2: ("start-order", "first-quorum no-majority even-numbers"),
    3: ("next-in-line", "kill-leader read-the-log rolling-restart broken-ensemble"),
    4: ("disk-loss", ""),
    5: ("trunc-uncommitted", ""),
    6: ("split-brain-impossible", "zombie-leader strangers-log"),
    7: ("session-expiry", ""),
    8: ("herd-effect", ""),
    9: ("stale-read lost-update", ""),
    10: ("ambiguous-write paused-holder", ""),
    11: ("observers", ""),
    12: ("reconfig", ""),
    13: ("bug-counting", "bug-replicas bug-sessions"),
    14: ("write-rules", ""),
    15: ("write-recipes", "read-latest"),
    16: ("write-election", ""),
    17: ("write-zab", ""),
}
CHAPTER_OF = {
    name: number
    for number, groups in _CHAPTERS.items()
    for name in " ".join(groups).split()
}
OPTIONAL = {name for _, names in _CHAPTERS.values() for name in names.split()}
# The level that a chapter names after its exercise.
LEVEL_OF = {
    3: "crown-the-smallest",
    4: "make-it-survive",
    5: "longer-log-loses",
    6: "scissors",
    9: "read-the-past",
}
# The teacher's lesson covers chapters 2 and 3 with exercises of its own.
_SAME_TOPIC = (("start-order", "first-quorum"), ("next-in-line", "kill-leader"))


def next_exercise(
    exercises: Sequence[Exercise],
    begun: Container[str],
    finished: set[str],
    just_finished: str = "",
) -> Exercise | None:
    """Return a begun exercise, the course's next one, or else the first that is left.

    Whoever has just finished an exercise that is not optional is led onwards, not back
    to one that they left out.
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
    course = [name for name in CHAPTER_OF if name not in OPTIONAL]
    later = course[course.index(just_finished) :] if just_finished in course else []
    candidates = [
        *(remaining[name] for name in later if name in remaining),
        *(item for item in ready if item.id in begun),
        *(remaining[name] for name in course if name in remaining),
        *ready,
        *(item for item in exercises if item.id not in finished),
    ]
    return candidates[0] if candidates else None
