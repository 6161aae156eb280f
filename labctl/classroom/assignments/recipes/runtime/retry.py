"""`kazoo.retry`."""

from collections.abc import Callable
from copy import copy
from typing import Any

from labctl.classroom.assignments.recipes.runtime.blocking import blocking, invoke
from labctl.classroom.assignments.recipes.runtime.exceptions import (
    ERROR_BY_NAME,
    KazooException,
)
from labctl.classroom.assignments.recipes.runtime.process import Steps
from labctl.classroom.assignments.recipes.runtime.threads import sleep


class ForceRetryError(Exception):
    """Raised by a retried function to be called again."""


class RetryFailedError(KazooException):
    """The tries or the time are used up."""


class InterruptedError(RetryFailedError):  # noqa: A001  (kazoo's name)
    """The `interrupt` function ended the retries."""


class KazooRetry:
    """Calls a function again after a connection error. By default it tries once."""

    RETRY_EXCEPTIONS: tuple[type[Exception], ...] = (
        ERROR_BY_NAME["ConnectionLoss"],
        ERROR_BY_NAME["OperationTimeoutError"],
        ForceRetryError,
    )
    EXPIRED_EXCEPTIONS = (ERROR_BY_NAME["SessionExpiredError"],)

    def __init__(  # noqa: PLR0913, PLR0917
        self,
        max_tries: int | None = 1,
        delay: float = 0.1,
        backoff: float = 2,
        max_jitter: float = 0.4,
        max_delay: float = 60.0,
        ignore_expire: bool = True,
        sleep_func: Callable[[float], object] = sleep,
        deadline: float | None = None,
        interrupt: Callable[[], object] | None = None,
    ) -> None:
        self.max_tries = max_tries
        self.delay = delay
        self.backoff = backoff
        self.max_jitter = max_jitter
        self.max_delay = max_delay
        self.sleep_func = sleep_func
        self.deadline = deadline
        self.interrupt = interrupt
        self.retry_exceptions = self.RETRY_EXCEPTIONS
        if ignore_expire:
            self.retry_exceptions += self.EXPIRED_EXCEPTIONS

    def reset(self) -> None:
        """Do nothing: every call counts its own tries."""

    def copy(self) -> "KazooRetry":
        """Return a retry with the same settings."""
        return copy(self)

    @blocking
    def __call__(self, func: Callable[..., Any], *args: Any, **options: Any) -> Steps:
        """Return the result of the first call that raises no connection error."""
        # Only limits that are set are counted, so that endless retries repeat a state.
        tries_left = self.max_tries if self.max_tries and self.max_tries > 0 else None
        seconds_left, delay = self.deadline, self.delay
        while True:
            try:
                return (yield from invoke(func, *args, **options))
            except ERROR_BY_NAME["ConnectionClosedError"]:
                raise
            except self.retry_exceptions:
                if tries_left == 1:
                    raise RetryFailedError("Too many retry attempts") from None
                if seconds_left is not None and delay >= seconds_left:
                    raise RetryFailedError("Exceeded retry deadline") from None
            yield from invoke(self.sleep_func, delay)
            if self.interrupt and (yield from invoke(self.interrupt)):
                raise InterruptedError
            if tries_left is not None:
                tries_left -= 1
            if seconds_left is not None:
                seconds_left -= delay
                delay = min(delay * self.backoff, self.max_delay)
