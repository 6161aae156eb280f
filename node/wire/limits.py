"""Message size limits: anything longer is rejected, whoever sends it.

One number for the whole process, as in Java: clients' frames, packets between servers,
log and snapshot all obey it.  Only `node/__main__.py` sets it, before anything is read;
all servers and clients must agree on it.  After BinaryInputArchive.
"""

BUFFER_MAX = 0xFFFFF
BUFFER_MIN = 1024  # any smaller, and logins and member lists would not fit
EXTRA_BYTES = 0x100000  # jute.maxbuffer.extrasize: what a server may add to a request
# Committed transactions kept in memory for learners.  A DIFF is queued in one piece, so
# their size stays well below the backlog at which a leader disconnects a learner.
COMMIT_LOG_COUNT = 500  # zookeeper.commitLogCount
WINDOW_BYTES = 64 << 20

buffer_max = BUFFER_MAX  # jute.maxbuffer


def packet_max() -> int:
    """Return how much data a packet between servers may carry."""
    return buffer_max + max(buffer_max, EXTRA_BYTES)


def proposal_max() -> int:
    """Return the maximum size of a transaction that a leader sends.

    A Java leader lists every node deleted with a session, however many there are.
    """
    return 16 * buffer_max + EXTRA_BYTES


def record_max() -> int:
    """Return the maximum size of a field of a stored znode: twice `jute.maxbuffer`.

    A stored ACL can be larger than the request that set it.  Java rejects longer
    transactions, so no server may write one.
    """
    return 2 * buffer_max


def entry_max() -> int:
    """Return the maximum size of a log entry, except those from other releases."""
    return record_max() + 1024
