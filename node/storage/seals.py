"""A snapshot file's trailer: checksums (seals), the digest and the last zxid.

    nodes | seal | zxid, version, value of the tree's digest | seal | last zxid | seal

A seal is a checksum of everything before it, earlier seals included.  Some releases and
settings omit the digest or the last zxid, so the reader infers from the trailer's
length which parts are present.
"""

import struct
from zlib import adler32

from node.storage.disk import StorageError
from node.tree.digest import TreeDigest
from node.wire.jute import LONG, ustring_bytes
from node.wire.txn import DIGEST_VERSION
from node.zxid import counter_of

END_OF_NODES = ustring_bytes(
    "/"
)  # also where the next path would be: there are no more nodes
SEAL_BYTES = 8 + len(END_OF_NODES)
_DIGEST_STRUCT = struct.Struct(">qiq")
_NO_DIGEST = _DIGEST_STRUCT.pack(0, DIGEST_VERSION, 0)
_TRAILER_PART_SIZES: dict[int, tuple[int, ...]] = {  # by their length, seals included
    sum(sizes) + len(sizes) * SEAL_BYTES: sizes
    for sizes in (
        (),
        (_DIGEST_STRUCT.size,),
        (LONG.size,),
        (_DIGEST_STRUCT.size, LONG.size),
    )
}


def pack_trailer(checksum: int, digest: TreeDigest, last_zxid: int) -> bytes:
    """Return a snapshot's trailer, given the checksum of the bytes before it.

    The trailer records the tree's current digest, which a loaded tree must match after
    the log is replayed up to `last_zxid`.  The digest is empty if that zxid starts an
    epoch or the tree is still fuzzy, and omitted if digests are disabled.
    """
    recorded = _NO_DIGEST
    if counter_of(last_zxid) and not digest.fuzzy_until_zxid:
        recorded = _DIGEST_STRUCT.pack(last_zxid, DIGEST_VERSION, digest.value())
    parts = [b"", recorded, LONG.pack(last_zxid)]
    written = b""
    for part in parts if digest.enabled else parts[:1]:
        checksum = adler32(part, checksum)
        seal = LONG.pack(checksum) + END_OF_NODES
        checksum = adler32(seal, checksum)
        written += part + seal
    return written


def verify_trailer(trailer: bytes, checksum: int, name: str) -> tuple[int, int]:
    """Verify a snapshot trailer's checksums against the running checksum.

    Return the zxid and the value of the digest in it, two zeros if there is none.
    """
    rest = len(trailer) - SEAL_BYTES
    if rest not in _TRAILER_PART_SIZES:
        raise StorageError(f"{name}: {rest} bytes after the seal")
    recorded = _NO_DIGEST
    at = 0
    for size in (0, *_TRAILER_PART_SIZES[rest]):
        part = trailer[at : at + size]
        if size == _DIGEST_STRUCT.size:
            recorded = part
        checksum = adler32(part, checksum)
        at += size
        seal = LONG.pack(checksum) + END_OF_NODES
        if trailer[at : at + SEAL_BYTES] != seal:
            raise StorageError(f"{name}: CRC corruption")
        checksum = adler32(seal, checksum)
        at += SEAL_BYTES
    zxid, version, digest = _DIGEST_STRUCT.unpack(recorded)
    return (zxid, digest) if version == DIGEST_VERSION else (0, 0)
