"""Extracts the server's log message templates from a ZooKeeper jar.

Placeholders are written as `<>`.  Run on a jar, it prints those texts that
`labctl read` does not know:

    python -m tests.interop.log_texts zookeeper-3.9.3.jar
"""

import re
import sys
import zipfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from labctl.diagnosis.logs.layout import parse
from labctl.diagnosis.logs.templates import recognise
from tests.interop.classfile import ClassFile, Member, instructions

PLACEHOLDER = "<>"
LEVELS = ("info", "warn", "error")
_SERVER_PACKAGE = "org/apache/zookeeper/server/"
_LOGGER_CLASS = "org/slf4j/Logger"
_BUILDER_CLASSES = ("java/lang/StringBuilder", "java/lang/StringBuffer")
_FORMAT_FIELD_PATTERN = re.compile(r"\{\}|%[-\d.]*[a-z]")
_LDC_OPCODES, _GOTO_OPCODE, _NEW_OPCODE = (0x12, 0x13), 0xA7, 0xBB
_GET_FIELD_OPCODES, _INVOKE_OPCODES = (0xB2, 0xB4), range(0xB6, 0xBA)
_ALOAD_OPCODES, _ASTORE_OPCODES = (
    (0x19, 0x2A),
    (0x3A, 0x4B),
)  # of a reference: any place, place 0


class LogText(NamedTuple):
    """One log message template of a Java class."""

    cls: str  # without its package
    level: str  # INFO
    text: str


def texts(jar: Path) -> list[LogText]:
    """Return the message templates that server classes log at INFO and above."""
    log_texts: set[LogText] = set()
    with zipfile.ZipFile(jar) as archive:
        for name in archive.namelist():
            if _SERVER_PACKAGE in name and name.endswith(".class"):
                cls = Path(name).stem.partition("$")[0]
                read = ClassFile(archive.read(name))
                for code in read.methods:
                    log_texts |= {
                        LogText(cls, *logger_call)
                        for logger_call in _MethodScanner(read).logger_calls(code)
                    }
    return sorted(log_texts)


def unknown(jar: Path) -> list[LogText]:
    """Return the templates that `labctl read` does not recognize."""
    return [
        text
        for text in texts(jar)
        if re.search("[A-Za-z]", text.text) and not _is_recognized(text)
    ]


def _is_recognized(text: LogText) -> bool:
    head = f"2021-05-04 08:00:00,100 [myid:1] - {text.level:<5} [main:{text.cls}@1] - "
    lines = [head + text.text.replace(PLACEHOLDER, value) for value in ("3", "")]
    return any(recognise(parse(line)) is not None for line in lines)


class _MethodScanner:
    """Traces one Java method's bytecode, including branches, to find log messages.

    A message is a tuple of alternatives, since `cond ? "a" : "b"` gives two.
    """

    def __init__(self, cls: ClassFile) -> None:
        self.cls = cls
        self.last: tuple[str, ...] = ()  # texts from the previous instruction
        self.other: tuple[str, ...] = ()  # texts from the other branch
        self.kept: dict[int, tuple[str, ...]] = {}  # by local variable
        self.open_builders: list[str] = []  # being joined, the innermost last
        self.outer_builder_count = 0  # how many were, when the logger was named
        self.message_texts: tuple[str, ...] = ()  # the first text since then

    def logger_calls(self, code: bytes) -> Iterator[tuple[str, str]]:
        """Yield the level and message template of each logger call."""
        for opcode, rest in instructions(code):
            before, self.last = self.last, ()
            if opcode in _LDC_OPCODES:
                self._push_text(self.cls.string(rest))
            elif opcode == _GOTO_OPCODE:
                self.other = before
                continue
            elif opcode == _NEW_OPCODE and self.cls.text(rest) in _BUILDER_CLASSES:
                self.open_builders.append("")
            elif opcode in _GET_FIELD_OPCODES or opcode in _INVOKE_OPCODES:
                yield from self._on_member_access(self.cls.member(rest), before)
            elif (slot := _local_slot(opcode, rest, _ASTORE_OPCODES)) is not None:
                self.kept[slot] = before
            elif (slot := _local_slot(opcode, rest, _ALOAD_OPCODES)) is not None:
                for text in self.kept.get(slot, ()):
                    self._push_text(text)
            self.other = ()

    def _push_text(self, text: str | None) -> None:
        if text is None:
            return
        self.last = (*self.other, text)
        if len(
            self.open_builders
        ) <= self.outer_builder_count and self.message_texts in (
            (),
            self.other,
        ):
            self.message_texts = self.last

    def _on_member_access(
        self, member: Member, before: tuple[str, ...]
    ) -> Iterator[tuple[str, str]]:
        if member.descriptor.endswith(
            f"L{_LOGGER_CLASS};"
        ):  # a field, or an outer class's
            self.message_texts, self.outer_builder_count = (), len(self.open_builders)
        elif member.owner == _LOGGER_CLASS and member.name in LEVELS:
            for text in self.message_texts or (PLACEHOLDER,):
                yield member.name.upper(), _FORMAT_FIELD_PATTERN.sub(PLACEHOLDER, text)
        elif member.owner in _BUILDER_CLASSES and self.open_builders:
            if member.name == "toString":
                self._push_text(self.open_builders.pop())
            elif member.name == "append" or member.descriptor.startswith(
                "(Ljava/lang/S"
            ):
                self.open_builders[-1] += before[0] if len(before) == 1 else PLACEHOLDER


def _local_slot(opcode: int, rest: int, opcodes: tuple[int, int]) -> int | None:
    """Return which local variable an instruction loads or stores, if it does."""
    generic_opcode, first = opcodes
    if opcode == generic_opcode:
        return rest
    return opcode - first if first <= opcode < first + 4 else None


if __name__ == "__main__":
    for jar in map(Path, sys.argv[1:]):
        missing = [f"{text.level[0]}\t{text.cls}\t{text.text}" for text in unknown(jar)]
        lines = [f"{jar.name}: {len(texts(jar))} texts, {len(missing)} unknown"]
        sys.stdout.write("\n".join([*lines, *missing, ""]))
