"""How a command asks a program's keeper to act: one line of JSON each way.

The keeper both acts and records, so a command that is interrupted cannot leave a
program in one state and the recording in another.
"""

import json
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any

from labctl.base.errors import CONFLICT, LabError, ProgramFailed
from labctl.base.system.ports import LOOPBACK
from labctl.core.files.program_files import ProgramFile

REQUEST_BYTES_MAX = 1 << 20
_PROGRAMS_FAULTS = ("program.state.ended", "program.input.full", "program.input.closed")
_REPLY_LIMIT_S = 10.0

Reply = dict[str, Any]  # with "refusal", the key of a message, if it has not acted


def ask(program: ProgramFile, action: str, **details: object) -> Reply:
    """Return the keeper's reply; LabError if it refuses, or does not answer."""
    with asking(program, action, **details) as reply:
        return reply


@contextmanager
def asking(program: ProgramFile, action: str, **details: object) -> Iterator[Reply]:
    """The same, but the connection stays open until the block ends."""
    if not program.is_kept:  # another process may have its port
        raise ProgramFailed.of("program.state.ended", CONFLICT, name=program.name)
    request = json.dumps({"token": program.token, "action": action, **details})
    address = LOOPBACK, program.keeper_port
    with ExitStack() as stack:
        try:
            connection = socket.create_connection(address, _REPLY_LIMIT_S)
            stack.enter_context(connection).sendall(f"{request}\n".encode())
            with connection.makefile("rb") as replies:
                reply: Reply = json.loads(replies.readline())
        except (OSError, ValueError) as error:
            raise LabError.of("program.unheard", CONFLICT, name=program.name) from error
        if "refusal" in reply:
            is_programs = reply["refusal"] in _PROGRAMS_FAULTS
            error_type = ProgramFailed if is_programs else LabError
            raise error_type.of(reply["refusal"], CONFLICT, name=program.name)
        yield reply
