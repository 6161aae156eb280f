"""A repeated sleep that survives a checkpoint of a simulated lab."""

import asyncio


class Interval:
    """Like `asyncio.sleep`, but a new coroutine can go on with a sleep that has begun.

    A coroutine cannot be pickled, whereas this object and its timer can.
    """

    def __init__(self) -> None:
        self._wakeup: asyncio.Future[None] | None = None

    @property
    def is_sleeping(self) -> bool:
        """Whether a sleep has begun, and has not ended."""
        return self._wakeup is not None

    async def sleep(self, seconds: float) -> None:
        """Sleep for this long, or finish the sleep that has begun."""
        if self._wakeup is None:
            loop = asyncio.get_running_loop()
            self._wakeup = loop.create_future()
            loop.call_later(seconds, _wake, self._wakeup)
        await self._wakeup
        self._wakeup = None


def _wake(wakeup: "asyncio.Future[None]") -> None:
    if not wakeup.done():  # it is cancelled with its coroutine
        wakeup.set_result(None)
