"""Reads the recorded conversations."""

import json
from functools import cache
from pathlib import Path

from node.wire.client import MULTI_HEADER, Op
from node.wire.jute import INT
from tests.vectors.raw import RecordedMessage

HERE = Path(__file__).parent
DISK_DIR = HERE / "disk"
COMPRESSED_DIR = HERE / "compressed"


@cache
def conversation(name: str) -> tuple[RecordedMessage, ...]:
    """Return the messages of one recorded conversation, in order."""
    messages = json.loads((HERE / f"{name}.json").read_text())
    return tuple(
        RecordedMessage(m["by"], m["what"], bytes.fromhex(m["hex"])) for m in messages
    )


def downgrade_create2(request: bytes) -> bytes:
    """Turn each create2 in a multi into a plain create (ZOOKEEPER-4026)."""
    if request[8:12] != INT.pack(Op.MULTI):
        return request
    create2, create = (MULTI_HEADER.pack(op, 0, -1) for op in (Op.CREATE2, Op.CREATE))
    return request.replace(create2, create)
