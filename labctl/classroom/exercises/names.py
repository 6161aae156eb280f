"""Neutral names for the bundled exercises whose ids give an answer away.

Students and teachers see the name. The id stays in whatever is stored, and in JSON and
CSV, because it seeds each student's values and names gradebook columns. Commands take
either.
"""

_NAMES = {
    "lost-update": "two-increments",
    "split-brain-impossible": "network-split",
    "stale-read": "held-commit",
    "trunc-uncommitted": "lone-write",
    "zombie-leader": "paused-leader",
}
_IDS = {name: exercise_id for exercise_id, name in _NAMES.items()}


def public_name(exercise_id: str) -> str:
    """Return the name under which people know an exercise, or its "ID/VARIANT"."""
    name, slash, variant = exercise_id.partition("/")
    return _NAMES.get(name, name) + slash + variant


def id_of(name: str) -> str:
    """Return the id of the exercise with this name or id."""
    return _IDS.get(name, name)
