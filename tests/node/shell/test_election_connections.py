"""Election connections back to servers with lower ids are limited in number."""

import asyncio
from pathlib import Path
from typing import Any

import pytest

from node.config.config import load_config
from node.faults.link_faults import LinkFaults
from node.shell.election_port import NON_MEMBERS_MAX, ElectionPort
from node.wire.errors import ProtocolViolation
from node.wire.notification import Greeting


class FakeSockets:
    """Fake sockets whose outgoing connections never complete."""

    async def connect(self, *_: object) -> None:
        await asyncio.Event().wait()


class Link:
    """A fake incoming connection."""

    transport = None

    def disconnect(self) -> None:
        """Do nothing."""


class FakePortOwner:
    """A fake owner that discards events."""

    def publish(self, *_: object) -> None:
        """Discard the event."""


def test_outgoing_connections_to_non_members_are_limited(tmp_path: Path) -> None:
    (tmp_path / "myid").write_text("900")
    (tmp_path / "zoo.cfg").write_text(
        f"dataDir={tmp_path}\ninitLimit=5\nsyncLimit=5\nreconfigEnabled=true\n"
        "server.900=127.0.0.1:2888:3888\nserver.899=127.0.0.1:2889:3889\n"
    )
    config = load_config(str(tmp_path / "zoo.cfg"))
    parts: list[Any] = [FakePortOwner(), FakeSockets(), Link()]
    owner, sockets, link = parts

    async def dialed_sids() -> set[int]:
        port = ElectionPort(config, owner, LinkFaults("", 1), sockets)
        address = ("10.0.0.1:3888",)
        for sid in range(NON_MEMBERS_MAX):
            port.on_greeting(link, Greeting(sid, address))
        for sid in (NON_MEMBERS_MAX, 901):
            with pytest.raises(ProtocolViolation, match="too many callers"):
                port.on_greeting(link, Greeting(sid, address))
        port.on_greeting(link, Greeting(899, address))
        dialing_sids = set(port.dial_tasks)
        port.close()
        return dialing_sids

    assert asyncio.run(dialed_sids()) == {*range(NON_MEMBERS_MAX), 899}
