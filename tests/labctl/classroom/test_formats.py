"""A submission declares the lowest format whose graders read it correctly."""

import gzip
import json
from collections import namedtuple

import pytest

from labctl.classroom.attempts import formats, submission
from labctl.classroom.attempts.submission import Submission
from labctl.classroom.exercises.origin import Origin
from labctl.classroom.journal import CommandGiven
from labctl.events import lab_events as lab
from node.events import Record

NEXT = formats.LAST_RELEASED + 1
LongerWipe = namedtuple("NodeWiped", "sid what depth", defaults=[0])
LongerOrigin = namedtuple(
    "Origin", [*Origin._fields, "mode"], defaults=[*Origin(), "usual"]
)


def packed(*events, **fields):
    records = [Record("0.1", "lab", 0, "b", 1, 0.0, (), "", event) for event in events]
    return submission.pack(Submission("kill-leader", "", "Ada", records, **fields))


def header(content):
    return json.loads(gzip.decompress(content).splitlines()[0])


@pytest.mark.parametrize(
    ("event", "number"),
    [
        (lab.NodeEnded(1, "killed"), 2),
        (CommandGiven(("sh",), "get /a"), 8),
        (lab.NodeEnded(1, "killed", outside="killed"), 4),
        (lab.NodeStartedOutside(1), 4),
        (lab.network_fault(1, (2, 3)), 4),
        (lab.FaultHealed("net-n1", "outside"), 4),
    ],
)
def test_format_follows_the_events(event, number):
    content = packed(event)
    assert header(content)["submission"] == number
    assert submission.parse(content).records[0].event == event


@pytest.mark.parametrize(
    ("event", "number"),
    [
        (namedtuple("Invented", "")(), NEXT),
        (LongerWipe(1, "all", depth=1), NEXT),
        (LongerWipe(1, "all"), 2),
    ],
)
def test_future_event_or_field_raises_the_format_once_it_is_used(event, number):
    assert header(packed(event))["submission"] == number


def test_future_field_of_the_origin_is_stored_only_if_it_is_used():
    unused = header(packed(origin=LongerOrigin()))
    assert (unused["submission"], "mode" in unused["origin"]) == (2, False)
    used = header(packed(origin=LongerOrigin(mode="other")))
    assert (used["submission"], used["origin"]["mode"]) == (NEXT, "other")


def test_partners_raise_the_format_but_do_not_lower_it():
    assert header(packed(partners=("Bo",)))["submission"] == 3
    content = packed(lab.NodeStartedOutside(1), partners=("Bo",))
    assert header(content)["submission"] == 4
