"""What keeps the recording of clients small: gaps, and folded repeats."""

from dataclasses import dataclass

from node.budgets import SECOND_MS, Rate
from node.events.client_events import ClientDid
from node.outcome import Outcome

SINGLE_REPEATS = 10  # so many equal requests are recorded one by one
_SERIES_PAUSE_MS = 10_000  # after a longer pause, the next is the first again
_SERIES_MAX = 200  # different requests in one polling loop
_FOLD_MS_MAX = 8000  # how late a count may be
_REPORT_MS_MAX = 600_000  # between the counts of a gap


class Gap:
    """A time in which one kind of a connection's messages is only counted."""

    def __init__(self, now_ms: int) -> None:
        self.missed = 0
        self._checked_ms = self._reported_ms = self._began_ms = now_ms
        self._checked_missed = 0

    def has_calmed(self, now_ms: int, rate: Rate) -> bool:
        """Return whether another second is over, and was within this rate."""
        if now_ms - self._checked_ms < SECOND_MS:
            return False
        recent = self.missed - self._checked_missed
        self._checked_ms, self._checked_missed = now_ms, self.missed
        return recent <= rate.per_s

    def is_report_due(self, now_ms: int) -> bool:
        """Return whether to record the count so far; ever more seldom."""
        wait_ms = self._reported_ms - self._began_ms + SECOND_MS
        if now_ms - self._reported_ms < min(wait_ms, _REPORT_MS_MAX):
            return False
        self._reported_ms = now_ms
        return True


@dataclass(slots=True)
class _Series:
    """Equal requests that have all got the same reply."""

    reply_key: int
    event: ClientDid
    last_ms: int
    length: int = 1
    folded: int = 0  # that are not recorded yet
    began_ms: float = 0.0  # of the last of those
    zxid: int = 0


class Repeats:
    """Folds the requests of a client that polls, also in a loop of several."""

    def __init__(self) -> None:
        self._series: dict[int, _Series] = {}  # by request
        self._wait_ms = SECOND_MS
        self.due_ms: int | None = None  # when the counts should be recorded

    def fold(
        self, keys: tuple[int, int], now_ms: int, began_ms: float, zxid: int
    ) -> bool:
        """Count an exchange if it is a repeat; `keys` stand for request and reply."""
        request_key, reply_key = keys
        series = self._series.get(request_key)
        if series is None or series.reply_key != reply_key:
            return False
        if now_ms - series.last_ms > _SERIES_PAUSE_MS:
            series.length = 0
        series.length += 1
        series.last_ms = now_ms
        if series.length <= SINGLE_REPEATS:
            return False
        series.folded += 1
        series.began_ms, series.zxid = began_ms, zxid
        if self.due_ms is None:
            self.due_ms = now_ms + self._wait_ms
        return True

    def remember(
        self, keys: tuple[int, int], event: ClientDid, now_ms: int
    ) -> list[ClientDid]:
        """Note an exchange that is recorded; return the counts that must precede it."""
        request_key, reply_key = keys
        old = self._series.get(request_key)
        if old and old.reply_key == reply_key:
            return []
        if old is None and len(self._series) >= _SERIES_MAX:
            return self.end()
        self._series[request_key] = _Series(reply_key, event, now_ms)
        return [_count_of(old)] if old and old.folded else []

    def take(self) -> list[ClientDid]:
        """Return the counts so far. The longer a client polls, the later the next."""
        counts = [_count_of(item) for item in self._series.values() if item.folded]
        for series in self._series.values():
            series.folded = 0
        self._wait_ms = min(2 * self._wait_ms, _FOLD_MS_MAX)
        self.due_ms = None
        return sorted(counts, key=lambda event: event.began_ms)

    def end(self) -> list[ClientDid]:
        """Return the counts so far, and take no later request for a repeat of these."""
        counts = self.take()
        self._series.clear()
        self._wait_ms = SECOND_MS
        return counts


def _count_of(series: _Series) -> ClientDid:
    event = series.event
    if event.outcome.is_ok:
        event = event._replace(result=str(Outcome.ok(series.zxid)))
    began_ms = round(series.began_ms, 3)
    return event._replace(times=series.folded, began_ms=began_ms, zxid=series.zxid)
