"""Knows which transactions come before a zxid in any log of one run."""

from node.zxid import counter_of, epoch_of


class Histories:
    """An epoch numbers its txns from 1, and puts them after its leader's history."""

    def __init__(self) -> None:
        self._inherited: dict[int, int] = {}  # by epoch: the last zxid before it

    def begin_epoch(self, epoch: int, last_zxid: int) -> None:
        """Note where a leader's log ended when it began to serve."""
        if epoch_of(last_zxid) < epoch:
            self._inherited[epoch] = last_zxid

    def up_to(self, last_zxid: int) -> list[int]:
        """Return 0, and then the zxids of a log that ends at `last_zxid`."""
        if epoch_of(last_zxid) == 0:
            return [0]
        earlier = self.up_to(self._inherited.get(epoch_of(last_zxid), 0))
        first_zxid = last_zxid - counter_of(last_zxid) + 1
        return [*earlier, *range(first_zxid, last_zxid + 1)]
