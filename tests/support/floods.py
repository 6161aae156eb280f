"""Applies the simulator's bound on votes to the recordings of real servers."""

from labctl.core.events.recording import decode_line
from simulator.checkers.exchanges import VoteExchanges


def assert_no_flood(folder):
    """Check the votes that each of our servers below this folder has received."""
    recordings = list(folder.rglob("events.jsonl"))
    assert recordings, f"no recording in {folder}"
    for recording in recordings:
        exchanges = VoteExchanges()
        for line in recording.read_text("utf-8").splitlines():
            if "NotificationReceived" in line and (record := decode_line(line)):
                exchanges.feed(record)
