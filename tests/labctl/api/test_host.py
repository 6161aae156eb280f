"""The host's loop that accepts requests."""

from multiprocessing import Pipe
from unittest.mock import Mock

import pytest

from labctl.api import host


def test_a_request_fails_at_once_if_no_thread_can_be_started(monkeypatch):
    caller, accepted = Pipe()
    listener = Mock(**{"accept.side_effect": [accepted, StopIteration]})
    thread = Mock(**{"start.side_effect": RuntimeError("can't start new thread")})
    monkeypatch.setattr(host, "threading", Mock(**{"Thread.return_value": thread}))
    with caller, pytest.raises(StopIteration):  # so it has gone on to the next
        host._serve(listener)
    assert accepted.closed
