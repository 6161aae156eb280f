"""The starting points of each recipe's runs.

Every recipe has a plain scenario. The others vary what ZooKeeper does not promise, so
that code which relies on it fails.
"""

from typing import NamedTuple

from labctl.core.clients.grammar import Command

FIRST_SEQUENCE_NUMBER = 9  # of a used parent; the next one is a digit longer


class Scenario(NamedTuple):
    """The znodes before a run, and what our own client does in it."""

    setup: tuple[Command, ...]
    admin: tuple[Command, ...] = ()
    variation: str = ""  # names its texts; "" for the plain scenario
    is_reversed: bool = False  # C starts first, and children are listed the other way


def _queue_scenarios(parent: str) -> tuple[Scenario, ...]:
    create = Command("create", parent)
    use = (Command("create", f"{parent}/old"), Command("delete", f"{parent}/old"))
    history = Command("multi", use[0].path, parts=use * FIRST_SEQUENCE_NUMBER)
    return (
        Scenario((create,)),
        Scenario((create, history), (), "used", is_reversed=True),
    )


def _config_scenario(first: str, *changes: str | None, variation: str = "") -> Scenario:
    """Return a scenario in which /config takes these values; None deletes it."""
    admin = []
    for before, value in zip((first, *changes), changes, strict=False):
        if value is None:
            admin.append(Command("delete", "/config"))
        else:
            admin.append(
                Command("create" if before is None else "set", "/config", value)
            )
    return Scenario((Command("create", "/config", first),), tuple(admin), variation)


_COUNTER_SETUP = (Command("create", "/counter"),)
COUNTER = (Scenario(_COUNTER_SETUP), Scenario(_COUNTER_SETUP, is_reversed=True))
LOCK = _queue_scenarios("/lock")
ELECTION = _queue_scenarios("/election")
WATCHER = (
    _config_scenario("v1", "v2", None, "v3"),
    _config_scenario("on", None, "off", "on", "", "idle", variation="values"),
)
READER = (
    _config_scenario("v1", "v2", "v3"),
    _config_scenario("on", "off", "", variation="values"),
)
