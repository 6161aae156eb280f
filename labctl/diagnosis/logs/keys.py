"""Names for the keys that link the log analysis to its tables.

Templates, causes and candidates are data, and find one another by key. A mistyped key
would match nothing and raise nothing, so the analysis uses these names, and a test
checks each of them against the table that defines it.
"""

from enum import StrEnum

CLIENT_PREFIX = "cl."  # of the key of every client line


class LineKey(StrEnum):
    """What a log line says: its template in templates.py or client_templates.py."""

    # Elections.
    LOOKING = "looking"
    VOTE_RECEIVED = "vote"
    VOTE_TIMED_OUT = "asks"
    PEER_UNREACHABLE = "open"
    PEER_DISCONNECTED = "broken"
    PEER_SENDER_ENDED = "broken.tail"
    LEFT_TO_LARGER_ID = "yields"  # of two servers, the larger id opens the connection
    ELECTION_CALLER = "caller"
    STANDALONE = "standalone"
    # A leader and its learners.
    LEADER_LOST = "lost"
    LEADER_STEPPED_DOWN = "gave-up"
    LEARNER_FAILED = "handler"
    SYNC_SLOW = "sync.slow"
    # A server's side of client connections.
    CLIENT_SOCKET = "client"
    CLIENT_LEFT = "client-left"
    CLIENT_IO_ERROR = "client.io"
    HANDSHAKE_FAILED = "cnx.handshake"
    FOUR_LETTER_WORD = "word"
    SESSION_EXPIRING = "expires"
    # The client's side. An APP line is from the framework around the client.
    CLIENT_STARTED = "cl.begins"
    CLIENT_DIALS = "cl.dials"
    CLIENT_SOCKET_OPEN = "cl.reaches"
    CLIENT_HAS_SESSION = "cl.session"
    CLIENT_FAILED = "cl.fails"
    CLIENT_REFUSED = "cl.refused"
    CLIENT_TURNED_AWAY = "cl.turned-away"
    CLIENT_TIMED_OUT = "cl.silent"
    CLIENT_SERVER_CLOSED = "cl.server-closed"
    CLIENT_EXPIRED = "cl.expired"
    APP_CONNECTED = "cl.app-up"
    APP_TIMED_OUT = "cl.app-timeout"
    APP_EXPIRED = "cl.app-expired"
    APP_SESSION_LOST = "cl.lost"
    # Either side.
    SETTING = "setting"
    EXCEPTION = "exception"


class Cause(StrEnum):
    """The key of a finding; its texts are `cause.KEY` in i18n/causes.txt."""

    CHROOT_REPEATED = "chroot-each"
    CLOCK_SKEW = "clocks-apart"
    DISK_FULL = "no-space"
    EPOCH_FULL = "epoch-full"
    FREQUENT_ELECTIONS = "elections"
    LOOPBACK_ADDRESS = "loopback-address"
    NAME_UNKNOWN = "name-unknown"
    NOT_SERVING = "not-serving"
    NO_MAJORITY = "no-majority"
    NO_MAJORITY_AS_SMALLER_ID = "no-majority.smaller"
    NO_PURGE = "no-purge"
    PROBE = "probe"
    SASL_LOGIN = "sasl-login"
    SESSIONLESS = "sessionless"
    SESSION_LOST = "session-lost"
    SESSION_MOVED = "session-kept"
    SHARED_ID = "one-myid"
    TIMEOUT_ADJUSTED = "session-bounded"
    TLS_MISMATCH = "tls-common"
    WILDCARD_ADDRESS = "own-address"


class FailureKind(StrEnum):
    """How a connection failed: the first column of i18n/candidates.txt."""

    SASL = "sasl"
    PROTOCOL = "protocol"  # the other side does not speak ZooKeeper's
    TLS = "tls"
    NO_NAME = "no-name"
    NO_ROUTE = "no-route"
    SILENT = "silent"
    REFUSED = "refused"
    TURNED_AWAY = "turned-away"  # accepted, then closed
    LATE = "late"  # it succeeded after the program had given up


class Phase(StrEnum):
    """What the connection was for: the second column of i18n/candidates.txt."""

    SESSION = "session"
    ELECTION = "election"


class Evidence(StrEnum):
    """What else the log shows: the third column of i18n/candidates.txt."""

    ACCEPTED = "accepted"  # a server accepted the socket
    DELAYED = "delayed"  # most of the wait passed before the first attempt
    OTHERS_DOWN = "others-down"  # one server closes connections, and others are down
    PROMPT = "prompt"  # the first attempt began at once
    SERVER_REFUSES = "server-refuses"  # a server logged why it closes connections
    WORKED_BEFORE = "worked-before"


# Findings that stop a server or an ensemble.
ROOT_CAUSES = frozenset(
    """
    disk-slow long-pause no-space read-only-disk disk-io no-memory open-files permission
    folders-mixed log-empty log-magic log-crc no-snapshot no-valid-snapshot length.disk
    epoch-behind epoch-accepted one-myid my-id-file my-id-text my-id-strange backslash
    own-address loopback-address not-my-address name-unknown port-taken
    """.split()
)
# Lines that name no single cause, but show why a server cannot join its ensemble.
BLOCKING_LINES = frozenset(
    """
    log.cnx.same-id log.cnx.leaving log.bind log.resolve log.peer.address
    log.leader.find log.leader.init log.learner.auth log.epoch.write
    """.split()
)
# How a root cause appears to other servers and to clients.
CONSEQUENCES = frozenset(
    """
    not-serving elections no-majority no-majority.smaller probe-late
    session-lost session-over client-loss client-loss-read client-timeout
    client-script client-refused client-turned-away client-silent
    config-refused
    """.split()
)
# Why a serving server closes a connection that it accepted.
REFUSALS = frozenset(
    """
    too-many too-many-in-all client-ahead not-tls length.tls length.large tls-trust
    """.split()
)
