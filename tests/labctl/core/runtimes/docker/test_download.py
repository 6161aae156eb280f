"""When a download counts as slow, and how its progress is shown."""

import io

import pytest

from labctl.base.console.console import Console
from labctl.base.console.progress import print_progress
from labctl.base.i18n.progress import ProgressUpdate
from labctl.core.runtimes.docker.download import Download
from labctl.core.runtimes.docker.streams import error_in

SIZE = 43_000_000


def downloading(received, layer="a"):
    detail = {"current": received, "total": SIZE}
    return {"status": "Downloading", "id": layer, "progressDetail": detail}


def at_speed(bytes_per_s):
    return [downloading(n) for n in range(0, SIZE, bytes_per_s)]


@pytest.mark.parametrize(
    ("messages", "given_up_s"),
    [
        (at_speed(20_000), 10),
        (at_speed(500_000), None),
        ([{}] * 9 + at_speed(500_000), None),
        (at_speed(5_000_000)[:3] + [{}] * 60, 12),
        ([downloading(9), {"status": "Extracting", "id": "a"}] + [{}] * 60, None),
        ([{}] * 60, 26),
        ([{"status": "Pulling fs layer", "id": "a"}] + [{}] * 60, 10),
    ],
    ids=["slow", "fast", "late", "stalled", "unpacking", "silent", "containerd"],
)
def test_only_a_download_of_minutes_is_slow(messages, given_up_s):
    download = Download()
    slow_times = []
    for second, message in enumerate(messages):
        download.add(message, second)
        if download.is_slow:
            slow_times.append(second)
    assert min(slow_times, default=None) == given_up_s


def test_layers_are_added_up():
    download = Download()
    for message in (downloading(5), downloading(7, "b"), downloading(6)):
        download.add(message, 0)
    assert (download.received, download.size) == (13, 2 * SIZE)


@pytest.mark.parametrize(
    "message", [{"error": "no"}, {"errorDetail": {"message": "no"}}]
)
def test_error_is_read_from_either_field(message):
    assert error_in(message) == "no"


def test_pipe_gets_the_progress_every_five_seconds():
    out = io.StringIO()
    steps = [ProgressUpdate("docker.progress", {"seconds": n // 2}) for n in range(25)]
    print_progress(steps, Console("en", out=out))
    assert [line.split()[-2] for line in out.getvalue().splitlines()] == ["5", "10"]
