"""Snappy as Java writes it: a header, then blocks, each preceded by its length.

Java's SnappyOutputStream has a framing of its own: a magic word and two version
numbers (16 bytes), then per block its length as a big-endian integer and the block
in Snappy's raw format.  We only read it, so there is no compressor.

A raw block starts with its decoded length, then alternates literals and copies of what
was decoded before.  The lowest two bits of each tag say which of them comes.
"""

import struct

MAGIC = b"\x82SNAPPY\x00"
_HEADER = struct.Struct(">8sii")  # magic, version, oldest version that can read it
_LENGTH = struct.Struct(">i")
_BLOCK_MAX = 1 << 29  # the longest that Java's stream writes
_LITERAL, _COPY_1_BYTE, _COPY_2_BYTES, _COPY_4_BYTES = range(4)
_SHORT_LITERAL_MAX = 60  # a longer one has its length in bytes after the tag


class MalformedSnappy(ValueError):
    """Data that cannot be decoded; the message says why."""


def decompress(data: bytes) -> bytes:
    """Decompress a SnappyOutputStream; MalformedSnappy if it is truncated."""
    if not data.startswith(MAGIC) or len(data) < _HEADER.size:
        raise MalformedSnappy(f"not a snappy stream: it begins with {data[:8]!r}")
    blocks: list[bytes] = []
    at = _HEADER.size
    while at < len(data):
        if data.startswith(MAGIC, at):  # two streams, one after the other
            at += _HEADER.size
            continue
        if len(data) - at < _LENGTH.size:
            raise MalformedSnappy("the length of a block is cut off")
        (length,) = _LENGTH.unpack_from(data, at)
        at += _LENGTH.size
        if not 0 <= length <= len(data) - at:
            raise MalformedSnappy(f"a block of {length} bytes is cut off")
        blocks.append(decompress_block(data[at : at + length]))
        at += length
    return b"".join(blocks)


def decompress_block(block: bytes) -> bytes:
    """Decode one raw block."""
    try:
        length, at = _read_varint(block)
        out = bytearray()
        while at < len(block):
            at = _decode_element(block, at, out)
    except IndexError as error:
        raise MalformedSnappy("a block ends early") from error
    if len(out) != length:
        raise MalformedSnappy(f"a block of {len(out)} bytes says it has {length}")
    return bytes(out)


def _decode_element(block: bytes, at: int, out: bytearray) -> int:
    """Decode one literal or copy; return where the next tag is."""
    tag = block[at]
    kind = tag & 3
    length_field = tag >> 2
    at += 1
    if kind == _LITERAL:
        if length_field >= _SHORT_LITERAL_MAX:
            length_bytes = length_field - _SHORT_LITERAL_MAX + 1
            length_field = _read_little_endian(block, at, length_bytes)
            at += length_bytes
        end = at + length_field + 1
        if end > len(block):
            raise IndexError
        out += block[at:end]
        return end
    if kind == _COPY_1_BYTE:
        _copy_back_reference(out, (tag >> 5) << 8 | block[at], (length_field & 7) + 4)
        return at + 1
    distance_bytes = 2 if kind == _COPY_2_BYTES else 4
    _copy_back_reference(
        out, _read_little_endian(block, at, distance_bytes), length_field + 1
    )
    return at + distance_bytes


def _copy_back_reference(out: bytearray, distance: int, length: int) -> None:
    """Copy earlier output; the source may overlap the bytes being appended."""
    if not 0 < distance <= len(out):
        raise MalformedSnappy(f"a copy from {distance} bytes back, of {len(out)}")
    start = len(out) - distance
    while length > 0:
        piece = out[start : start + length]
        out += piece
        length -= len(piece)


def _read_little_endian(block: bytes, at: int, count: int) -> int:
    if at + count > len(block):
        raise IndexError
    return int.from_bytes(block[at : at + count], "little")


def _read_varint(block: bytes) -> tuple[int, int]:
    """Return the block's decoded length, and the offset of its first tag."""
    length = 0
    for at in range(5):
        length |= (block[at] & 0x7F) << 7 * at
        if block[at] < 0x80:
            if length > _BLOCK_MAX:
                break
            return length, at + 1
    raise MalformedSnappy("a block of unreasonable length")
