"""The table of departures decides how commands are stored and repeated."""

import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from labctl.classroom.attempts.formats import LAST_RELEASED
from labctl.system import revision
from labctl.system.revision import Departure

RELEASED_DEPARTURES = {2: 6, 3: 10}  # how many each released revision has
PRINT_FORMATS = """
import sys
from labctl.system import revision
exec(sys.stdin.read(), vars(revision))
from labctl.classroom.attempts.formats import FORMAT
from labctl.runtimes.sim_script import FORMAT_VERSION
with revision.running(None, print):
    revision.Departure.NEW.applies()
print(FORMAT_VERSION, FORMAT)
"""


def test_new_departure_is_not_filed_under_a_released_revision():
    counts = Counter(departure.revision for departure in Departure)
    del counts[max(RELEASED_DEPARTURES) + 1]
    assert counts == RELEASED_DEPARTURES


@pytest.mark.parametrize(
    ("stored", "applies"),
    [
        (None, True),
        ("ls /\n# revision 3\n", True),
        ("# revision 2", False),
        ("", False),
    ],
)
def test_only_a_new_or_marked_command_departs_and_is_marked_once(stored, applies):
    recorded = []
    with revision.running(stored, recorded.append):
        assert Departure.AWAITS_BACKOFF.applies() is applies
        assert Departure.LIMITS_ANSWERS.applies() is applies
    assert recorded == (["# revision 3"] if applies else [])


def test_limit_disables_later_departures_for_a_new_command():
    recorded = []
    with revision.limited_to(2), revision.running(None, recorded.append):
        assert Departure.LIMITS_WAITS.applies()
        assert not Departure.AWAITS_BACKOFF.applies()
    assert recorded == ["# revision 2"]
    assert Departure.AWAITS_BACKOFF.is_enabled()


@pytest.mark.system
def test_one_new_line_gives_a_marker_and_raises_both_formats():
    number = max(RELEASED_DEPARTURES) + 1
    source = Path(revision.__file__).read_text("utf-8")
    edited = source.replace("def __init__", f"NEW = {number}, ''\n    def __init__")
    command = [sys.executable, "-c", PRINT_FORMATS]
    output = subprocess.check_output(command, input=edited, text=True)
    assert output == f"# revision {number}\n{number + 1} {LAST_RELEASED + 1}\n"
