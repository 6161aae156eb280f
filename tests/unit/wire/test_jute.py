"""Jute encoding: round trips and malformed input."""

import sys
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.wire.jute import (
    INT,
    Bool,
    Buffer,
    Int,
    Long,
    MalformedRecord,
    Text,
    Ustring,
    pack,
    read,
    unpack,
)
from node.wire.limits import BUFFER_MAX


class Inner(NamedTuple):
    """A sample record that is nested in another."""

    number: Int
    name: Text


class Everything(NamedTuple):
    """A sample record with one field of each jute type."""

    flag: Bool
    small: Int
    large: Long
    data: Buffer
    text: Ustring
    items: tuple[Inner, ...]
    optional_items: tuple[Inner, ...] | None


INTS = st.integers(-(1 << 31), (1 << 31) - 1)
LONGS = st.integers(-(1 << 63), (1 << 63) - 1)
TEXTS = st.text(st.characters(exclude_categories=["Cs"]))
INNER_LISTS = st.lists(st.builds(Inner, INTS, TEXTS), max_size=4).map(tuple)
RECORDS = st.builds(
    Everything,
    st.booleans(),
    INTS,
    LONGS,
    st.none() | st.binary(),
    st.none() | TEXTS,
    INNER_LISTS,
    st.none() | INNER_LISTS,
)


def test_record_encodes_as_its_fields_in_order() -> None:
    encoded = pack(Inner(1, "ab"))

    assert encoded == bytes.fromhex("00000001 00000002 6162")


def test_null_is_encoded_as_length_minus_one() -> None:
    record = Everything(True, 1, 2, None, None, (), None)

    assert pack(record).endswith(b"\xff" * 8 + bytes(4) + b"\xff" * 4)
    assert unpack(Everything, pack(record)) == record


@given(RECORDS)
def test_record_round_trips(record: Everything) -> None:
    assert unpack(Everything, pack(record)) == record


@given(RECORDS, st.data())
def test_a_record_that_is_cut_short_is_refused(
    record: Everything, data: st.DataObject
) -> None:
    encoded = pack(record)
    cut = data.draw(st.integers(0, len(encoded) - 1))

    with pytest.raises(MalformedRecord):
        unpack(Everything, encoded[:cut])


@given(st.binary(max_size=200))
def test_random_bytes_parse_as_a_record_or_are_malformed(data: bytes) -> None:
    try:
        record = unpack(Everything, data)
    except MalformedRecord:
        return
    assert unpack(Everything, pack(record)) == record


def test_trailing_bytes_are_allowed_by_read_and_rejected_by_unpack() -> None:
    encoded = pack(Inner(1, "a")) + b"more"

    assert read(Inner, encoded, 0) == (Inner(1, "a"), len(encoded) - 4)
    with pytest.raises(MalformedRecord, match="4 bytes left over"):
        unpack(Inner, encoded)


@pytest.mark.parametrize("length", [-2, 3 * BUFFER_MAX, 0x7FFFFFFF])
def test_invalid_length_is_rejected(length: int) -> None:
    with pytest.raises(MalformedRecord):
        unpack(Inner, INT.pack(1) + INT.pack(length))


def test_vector_count_beyond_the_input_size_is_not_allocated() -> None:
    class Many(NamedTuple):
        all: tuple[Inner, ...]

    sys.modules[__name__].__dict__["Many"] = Many
    with pytest.raises(MalformedRecord):
        unpack(Many, INT.pack(0x7FFFFFFF))


def test_invalid_utf8_decodes_to_a_replacement_character() -> None:
    assert unpack(Inner, INT.pack(1) + INT.pack(1) + b"\xff").name == "\ufffd"


def test_null_in_a_required_string_is_malformed() -> None:
    with pytest.raises(MalformedRecord):
        unpack(Inner, INT.pack(1) + INT.pack(-1))
