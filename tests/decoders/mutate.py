"""Mutates valid inputs for fuzzing: lengths, counts, truncation and splicing.

A mutant is a seed with one to four mutations. Half of the mutations assume big-endian
length prefixes, which most of these formats use.
"""

import struct
from collections.abc import Callable, Sequence
from random import Random

# Where decoders break: around zero, around the limits, and far beyond them.
BOUNDARY_NUMBERS = (
    *(-(2**31), -(2**16), -2, -1, 0, 1, 2, 3, 4, 8, 16, 20, 36, 40, 44, 255, 2048),
    *(2049, 65535, 65536, 0x7FFFF, 0x80001, 0xFFFFF, 0x100000, 0x1FFFFE, 0x1FFFFF),
    *(0x200000, 2**24, 2**30, 2**31 - 1),
)
KEYWORDS = (
    *(b"server.1=h:1:2", b"=", b":", b"\\", b"\\u", b"\\u0000", b"\\uD800", b"#"),
    *(b"\n", b"\r\n", b"..", b"[", b"]", b"|", b";", b"version=", b"9" * 30, b"-1"),
    *(b"1_0", b"\xef\xbc\x91", b"\xff\xfe", b"\xed\xa0\x80", b"\0", b"NaN", b"null"),
    *(b"Infinity", b"1e999", b"{", b"}", b'"', b"true", b"[[[[", b"GET ", b"HEAD "),
    *(b"CONNECT ", b"HTTP/1.1", b"HTTP/0.9", b"Content-Length: 5\r\n", b"\r\n\r\n"),
    *(b"Expect: 100-continue\r\n", b"Transfer-Encoding: chunked\r\n", b"/commands"),
    *(b"ruok", b"mntr", b"Upgrade: h2c\r\nConnection: upgrade\r\n", b"/", b"//"),
)


def mutate(seeds: Sequence[bytes], rng: Random) -> bytes:
    """Return a mutated seed; one in sixteen is unchanged, to cover valid input."""
    data = bytearray(rng.choice(seeds))
    mutation_count_draw = rng.randrange(16)
    for _ in range(mutation_count_draw and 1 + mutation_count_draw // 5):
        offset = rng.randrange(len(data) + 1)
        rng.choice(MUTATIONS)(data, offset, rng, seeds)
    return bytes(data)


Mutation = Callable[[bytearray, int, Random, Sequence[bytes]], None]


def _flip_bit(data: bytearray, offset: int, rng: Random, _: Sequence[bytes]) -> None:
    if offset < len(data):
        data[offset] ^= 1 << rng.randrange(8)


def _replace_byte(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    if offset < len(data):
        data[offset] = rng.randrange(256)


def _replace_int(data: bytearray, offset: int, rng: Random, _: Sequence[bytes]) -> None:
    number = rng.choice(BOUNDARY_NUMBERS)
    data[offset : offset + 4] = struct.pack(">i", number)


def _nudge_int(data: bytearray, offset: int, rng: Random, _: Sequence[bytes]) -> None:
    """Change a four-byte number slightly, to produce a wrong length."""
    offset -= offset % 4
    if offset + 4 <= len(data):
        (number,) = struct.unpack_from(">I", data, offset)
        number = (number + rng.choice((-4, -1, 1, 4, 1 << 8))) % 2**32
        struct.pack_into(">I", data, offset, number)


def _replace_long(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    number = rng.choice((-(2**63), -1, 0, 1, 2**32 - 1, 2**63 - 1))
    data[offset : offset + 8] = struct.pack(">q", number)


def _truncate(data: bytearray, offset: int, _rng: Random, _: Sequence[bytes]) -> None:
    del data[offset:]


def _delete_range(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    del data[offset : offset + rng.randrange(1, 9)]


def _repeat_range(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    data[offset:offset] = data[offset : offset + rng.randrange(1, 33)]


def _insert_keyword(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    data[offset:offset] = rng.choice(KEYWORDS)


def _insert_noise(
    data: bytearray, offset: int, rng: Random, _: Sequence[bytes]
) -> None:
    data[offset:offset] = rng.randbytes(rng.randrange(1, 17))


def _splice(data: bytearray, offset: int, rng: Random, seeds: Sequence[bytes]) -> None:
    other = rng.choice(seeds)
    start = rng.randrange(len(other) + 1)
    data[offset:] = other[start : start + 4096]


MUTATIONS: tuple[Mutation, ...] = (
    *(
        _flip_bit,
        _replace_byte,
        _replace_int,
        _replace_int,
        _nudge_int,
        _nudge_int,
        _replace_long,
    ),
    *(_truncate, _delete_range, _repeat_range, _insert_keyword, _insert_noise, _splice),
)
