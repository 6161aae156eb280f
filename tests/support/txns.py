"""Builds entries of the transaction log."""

from node.wire.txn import HEADER, TxnHeader


def pack_entry(header: TxnHeader, record: bytes) -> bytes:
    """Encode an entry from its header and its record."""
    return HEADER.pack(*header) + record
