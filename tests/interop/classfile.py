"""A minimal Java class file parser, for extracting log messages.

It follows The Java Virtual Machine Specification, chapters 4 and 6.
"""

import struct
from collections.abc import Iterator
from typing import NamedTuple

UTF8_TAG, CLASS_TAG, STRING_TAG = 1, 7, 8  # tags of constants
_CONSTANT_SIZES = {
    3: 4,
    4: 4,
    5: 8,
    6: 8,
    CLASS_TAG: 2,
    STRING_TAG: 2,
    15: 3,
    16: 2,
    19: 2,
    20: 2,
}
_CONSTANT_SIZES |= dict.fromkeys((9, 10, 11, 12, 17, 18), 4)
_TWO_SLOT_TAGS = (5, 6)  # a long or a double takes up two numbers

TABLESWITCH, LOOKUPSWITCH, WIDE = 0xAA, 0xAB, 0xC4
_INSTRUCTION_LENGTHS = dict.fromkeys(
    (0x10, 0x12, *range(0x15, 0x1A), *range(0x36, 0x3B)), 2
)
_INSTRUCTION_LENGTHS |= dict.fromkeys((0xA9, 0xBC), 2)
_INSTRUCTION_LENGTHS |= dict.fromkeys((0x11, 0x13, 0x14, 0x84, *range(0x99, 0xA9)), 3)
_INSTRUCTION_LENGTHS |= dict.fromkeys(
    (*range(0xB2, 0xB9), 0xBB, 0xBD, 0xC0, 0xC1, 0xC6, 0xC7), 3
)
_INSTRUCTION_LENGTHS |= {0xC5: 4} | dict.fromkeys((0xB9, 0xBA, 0xC8, 0xC9), 5)


class Member(NamedTuple):
    """A field or method reference: its class, name and type descriptor."""

    owner: str  # org/slf4j/Logger
    name: str
    descriptor: str  # (Ljava/lang/String;)V


class ClassFile:
    """One class: its constants, and the code of its methods."""

    def __init__(self, data: bytes) -> None:
        """Read the whole class; `data` is the file."""
        self._data = data
        self._offset = 8
        self._constants: dict[int, tuple[int, bytes]] = {}
        number, count = 1, self._read_short()
        while number < count:
            tag = self._read_bytes(1)[0]
            size = self._read_short() if tag == UTF8_TAG else _CONSTANT_SIZES[tag]
            self._constants[number] = (tag, self._read_bytes(size))
            number += 2 if tag in _TWO_SLOT_TAGS else 1
        self._read_bytes(6)  # access, the class itself, the one above
        self._read_bytes(2 * self._read_short())  # interfaces
        for _ in range(self._read_short()):  # fields
            self._read_bytes(6)
            list(self._read_attributes())
        self.methods = tuple(self._read_methods())

    def text(self, number: int) -> str:
        """Return a UTF-8 constant, following a reference to it if necessary."""
        tag, value = self._constants[number]
        if tag == UTF8_TAG:
            return value.decode("utf-8", "replace")
        return self.text(int.from_bytes(value[:2]))

    def string(self, number: int) -> str | None:
        """Return a string constant of the program; None if it is another constant."""
        return self.text(number) if self._constants[number][0] == STRING_TAG else None

    def member(self, number: int) -> Member:
        """Return the field or method that a constant names."""
        owner, pair = struct.unpack(">HH", self._constants[number][1])
        name, descriptor = struct.unpack(">HH", self._constants[pair][1])
        return Member(self.text(owner), self.text(name), self.text(descriptor))

    def _read_methods(self) -> Iterator[bytes]:
        for _ in range(self._read_short()):
            self._read_bytes(6)
            for name, value in self._read_attributes():
                if name == "Code":
                    yield value[8 : 8 + int.from_bytes(value[4:8])]

    def _read_attributes(self) -> Iterator[tuple[str, bytes]]:
        for _ in range(self._read_short()):
            name = self.text(self._read_short())
            yield name, self._read_bytes(int.from_bytes(self._read_bytes(4)))

    def _read_short(self) -> int:
        return int.from_bytes(self._read_bytes(2))

    def _read_bytes(self, count: int) -> bytes:
        self._offset += count
        return self._data[self._offset - count : self._offset]


def instructions(code: bytes) -> Iterator[tuple[int, int]]:
    """Yield each instruction's opcode and operand (0 if it has none)."""
    offset = 0
    while offset < len(code):
        opcode = code[offset]
        length = _INSTRUCTION_LENGTHS.get(opcode, 1)
        if opcode in (TABLESWITCH, LOOKUPSWITCH):
            start = offset + 4 - offset % 4
            low, high = struct.unpack_from(">ii", code, start + 4)
            rows = 2 * low + 2 if opcode == LOOKUPSWITCH else high - low + 4
            length = start + 4 * rows - offset
        elif opcode == WIDE:
            length = 6 if code[offset + 1] == 0x84 else 4
        yield opcode, int.from_bytes(code[offset + 1 : offset + min(length, 3)])
        offset += length
