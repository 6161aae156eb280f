"""When the engine is asked for a container's events."""

from unittest.mock import Mock

import pytest

from labctl.core.runtimes.docker.event_copy import EventCopy


@pytest.mark.parametrize(
    ("status", "requests"), [("running", 1), ("exited", 1), ("removing", 0)]
)
def test_container_is_read_unless_it_is_being_removed(tmp_path, status, requests):
    client = Mock()
    client.api.head.return_value.headers = {}
    copy = EventCopy(tmp_path / "events.jsonl")
    copy.from_engine(client, Mock(status=status), "/data/events.jsonl")
    assert client.api.head.call_count == requests
