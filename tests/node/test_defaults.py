"""A default is written once, so that editing it in the source has an effect."""

import pytest

from node import settings
from node.clients.cleaner import CleanerLimits
from node.clients.throttle import ThrottleLimits
from node.config.config import read_config
from node.election.machine import ElectionTimeouts


@pytest.mark.parametrize(
    ("kind", "read"),
    [
        (ElectionTimeouts, lambda config: settings.member(config).election_timeouts),
        (CleanerLimits, lambda config: settings.client_settings(config).cleaner),
        (ThrottleLimits, lambda config: settings.client_settings(config).throttle),
    ],
)
def test_edited_defaults_reach_the_settings(monkeypatch, kind, read):
    edited = tuple(value + 7 if type(value) is int else value for value in kind())
    monkeypatch.setattr(kind.__new__, "__defaults__", edited)
    config = read_config("zoo.cfg", "dataDir=/data\nclientPort=2181\n")
    assert read(config) == edited
