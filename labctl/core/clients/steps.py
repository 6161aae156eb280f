"""Run `deleteall` as one delete for each znode; ZooKeeper has no such request."""

from collections.abc import Awaitable, Callable

from labctl.core.clients.execute import CommandResult
from labctl.core.clients.grammar import RECURSIVE, Command
from node.wire.client import Err


async def run_in_steps(
    command: Command,
    send: Callable[[Command], Awaitable[CommandResult]],
    record: Callable[[CommandResult], None] = lambda _result: None,
) -> CommandResult:
    """Send a command and record its result; for `deleteall`, that of each delete.

    The result of `deleteall` is its last reply, with the deleted paths as `names`.
    """
    if command.kind != "deleteall":
        result = await send(command)
        record(result)
        return result
    result = await send(Command("children", command.path, flags=RECURSIVE))
    if not result.ok:
        record(result)
        return result._replace(command=command)
    deleted = []
    paths = [*reversed(result.call.names), command.path]
    for path in paths:
        result = await send(Command("delete", path))
        record(result)
        if result.ok:
            deleted.append(path)
        elif result.call.err != Err.NO_NODE:  # another client may have deleted it
            break
    call = result.call._replace(names=tuple(deleted))
    return result._replace(command=command, call=call)
