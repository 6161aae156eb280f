"""The exceptions of `kazoo.exceptions` that a recipe may meet or catch."""

from labctl.classroom.assignments.recipes.actions import CONNECTION_LOSS
from node.wire.client import Err


class KazooException(Exception):
    """The base of all of kazoo's exceptions."""


class ZookeeperError(KazooException):
    """An error with a code in ZooKeeper's protocol."""


_NAMES = {
    Err.OK: "RolledBackError",
    Err.RUNTIME_INCONSISTENCY: "RuntimeInconsistency",
    CONNECTION_LOSS: "ConnectionLoss",
    Err.MARSHALLING: "MarshallingError",
    -7: "OperationTimeoutError",
    Err.BAD_ARGUMENTS: "BadArgumentsError",
    Err.NO_NODE: "NoNodeError",
    Err.NO_AUTH: "NoAuthError",
    Err.BAD_VERSION: "BadVersionError",
    Err.NO_CHILDREN_FOR_EPHEMERALS: "NoChildrenForEphemeralsError",
    Err.NODE_EXISTS: "NodeExistsError",
    Err.NOT_EMPTY: "NotEmptyError",
    Err.SESSION_EXPIRED: "SessionExpiredError",
    Err.SESSION_MOVED: "SessionMovedError",
    -1: "SystemZookeeperError",
    -3: "DataInconsistency",
    -6: "UnimplementedError",
    -12: "UnknownSessionError",
    -100: "APIError",
    -113: "InvalidCallbackError",
    -114: "InvalidACLError",
    -115: "AuthFailedError",
    -119: "NotReadOnlyCallError",
    -121: "NoWatcherError",
    -122: "RequestTimeoutError",
}
ERROR_BY_CODE: dict[int, type[ZookeeperError]] = {
    code: type(name, (ZookeeperError,), {"code": code}) for code, name in _NAMES.items()
}
_WITHOUT_CODE = (
    *("CancelledError", "ConfigurationError", "ConnectionDropped", "LockTimeout"),
    *("WriterNotClosedException", "ZookeeperStoppedError"),
)
_ALL_EXCEPTIONS: tuple[type[KazooException], ...] = (
    KazooException,
    ZookeeperError,
    *ERROR_BY_CODE.values(),
    type("ConnectionClosedError", (ERROR_BY_CODE[Err.SESSION_EXPIRED],), {}),
    *(type(name, (KazooException,), {}) for name in _WITHOUT_CODE),
)
ERROR_BY_NAME = {error.__name__: error for error in _ALL_EXCEPTIONS}
# kazoo's older names for the same classes.
ERROR_BY_NAME |= {
    f"{name.removesuffix('Error')}Exception": ERROR_BY_NAME[name]
    for name in (
        *("BadArgumentsError", "BadVersionError", "ConnectionLoss", "NoAuthError"),
        *("NodeExistsError", "NoNodeError", "NotEmptyError", "OperationTimeoutError"),
        *("NoChildrenForEphemeralsError", "SessionExpiredError"),
    )
}


class KazooTimeoutError(Exception):
    """kazoo's error for a wait that timed out; no call in a recipe raises it."""
