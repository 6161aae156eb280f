"""Event timestamps from a Docker engine's clock are converted to the local clock."""

import json

import pytest

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.runtimes.engine_clock import ClockOffset, EngineClock, local_ms


class FixedClock(clock.Clock):
    at_ms = 1_000_000.0

    def now_ms(self):
        return self.at_ms


@pytest.fixture
def host():
    with clock.use_clock(fixed_clock := FixedClock()):
        yield fixed_clock


def to_local_ms(folder, read_clock, at_ms):
    line = json.dumps({"at_ms": at_ms}, separators=(",", ":"))
    (line,) = EngineClock(folder, read_clock).to_local_time([line])
    return json.loads(line)["at_ms"]


def test_synchronized_clocks_need_no_offset(tmp_path, host):
    assert to_local_ms(tmp_path, lambda: host.at_ms, 999_000.5) == 999_000.5
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("ahead_ms", [-300_000, -500, 500, 300_000])
def test_last_clock_offset_is_reused_when_docker_is_unreachable(
    tmp_path, host, ahead_ms
):
    EngineClock(tmp_path, lambda: host.at_ms + ahead_ms).synchronize()
    host.at_ms += 5000

    def raise_unreachable():
        raise LabError.of("docker.no-engine", 3, why="")

    assert to_local_ms(tmp_path, raise_unreachable, 1_002_000 + ahead_ms) == 1_002_000


def test_docker_clock_jump_does_not_change_earlier_event_times():
    offsets = [ClockOffset(1000, 0), ClockOffset(2000, -60_000)]
    assert [local_ms(time_ms, offsets) for time_ms in (1500, 2500)] == [1500, 62_500]


def test_event_after_a_clock_jump_is_ordered_before_the_next_command():
    offsets = [ClockOffset(1000, -60_000), ClockOffset(70_000, 0)]
    assert local_ms(69_000, offsets) == 70_000
