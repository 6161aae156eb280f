"""Finds the local variables that a paused function may still read.

The others often hold old replies, and would make equal states look different.
"""

import dis
from functools import lru_cache
from types import CodeType

_FRAME_READERS = frozenset(("super", "locals", "vars", "eval", "exec"))
_NO_FALL_THROUGH = ("JUMP_BACKWARD", "JUMP_FORWARD", "RETURN_VALUE", "RETURN_CONST")
_JUMPS = frozenset((*dis.hasjrel, *dis.hasjabs))


@lru_cache(maxsize=64)
def _flow(code: CodeType) -> dict[int, tuple[dis.Instruction, list[int]]]:
    """Return each instruction by its offset, with the offsets that can follow it."""
    bytecode = dis.Bytecode(code)
    instructions = list(bytecode)
    flow = {}
    for index, instruction in enumerate(instructions):
        following = [
            entry.target
            for entry in bytecode.exception_entries  # type: ignore[attr-defined]
            if entry.start <= instruction.offset < entry.end
        ]
        if instruction.opcode in _JUMPS:
            following.append(instruction.argval)
        if not instruction.opname.startswith(_NO_FALL_THROUGH):
            following += [later.offset for later in instructions[index + 1 : index + 2]]
        flow[instruction.offset] = (instruction, following)
    return flow


@lru_cache(maxsize=1024)
def live_variables(code: CodeType, offset: int) -> tuple[str, ...]:
    """Return the plain locals that may be read after an offset, without cells."""
    names = tuple(name for name in code.co_varnames if name not in code.co_cellvars)
    if _FRAME_READERS.intersection(code.co_names) or offset not in _flow(code):
        return names
    return tuple(name for name in names if _is_read(code, offset, name))


def _is_read(code: CodeType, offset: int, name: str) -> bool:
    flow = _flow(code)
    pending = [offset]
    seen = {offset}
    while pending:
        instruction, following = flow[pending.pop()]
        argument = instruction.argval
        names = argument if isinstance(argument, tuple) else (argument,)
        if "FAST" in instruction.opname and name in names:
            if "LOAD" in instruction.opname:
                return True
            continue  # it is overwritten
        pending += [later for later in following if later not in seen]
        seen.update(following)
    return False
