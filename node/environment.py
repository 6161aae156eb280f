"""The interfaces that a server depends on: disk, clocks, timers and network.

`node.shell.server` implements them with sockets, files and threads, the simulator with
a heap of future events. The server itself does no I/O.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Protocol, TypeVar

from node.effects import Note
from node.members.quorum import Ensemble
from node.storage.disk import Disk
from node.storage.recovery import Recovery
from node.tree.znodes import Tree
from node.wire.notification import Notification
from node.wire.quorum import Batch

T = TypeVar("T")


class Storage(Protocol):
    """The disk of one server: log, snapshots, epoch files."""

    snap_disk: Disk
    log_disk: Disk

    def recover(self) -> Recovery:
        """Recover the tree from the snapshot and the log."""

    def epochs(self, last_zxid: int) -> tuple[int, int]:
        """Return (acceptedEpoch, currentEpoch)."""

    def save_epoch(self, name: str, epoch: int) -> None:
        """Replace an epoch file, durably."""

    def append(self, txns: Sequence[tuple[int, bytes]]) -> None:
        """Queue transactions (zxid and entry) for the next sync."""

    @property
    def synced_zxid(self) -> int:
        """The last zxid that the latest `sync` has made durable."""

    def when_durable(self, callback: Callable[[], None]) -> None:
        """Call `callback` once everything appended so far is on disk."""

    def sync(self) -> None:
        """Start a sync for the waiting callbacks, unless one is running."""

    def flush(self) -> None:
        """Make everything appended durable now, and drop the waiting callbacks."""

    def truncate(self, zxid: int) -> Recovery | None:
        """Truncate the log and reload the tree; None if that is impossible."""

    def adopt(self, tree: Tree, zxid: int) -> None:
        """Replace the data on disk with a tree that a leader sent."""

    def prewrite_tree(
        self,
        tree: Tree,
        zxid: int,
        on_progress: Callable[[], None],
        done: Callable[[], None],
    ) -> None:
        """Write a received tree in the background, ready for `adopt`."""

    def save_tree(self, tree: Tree, zxid: int) -> None:
        """Write a snapshot in the background."""

    def drop_snapshot(self) -> None:
        """Abandon a snapshot in progress: its tree is about to be replaced."""

    def purge(self) -> None:
        """Start removing old files, if a purge is due."""

    def snapshot_due(self) -> bool:
        """Return whether it is time for a snapshot."""


class Environment(Protocol):
    """Time, timers, peers, disk and clients of one server."""

    @property
    def store(self) -> Storage:
        """The server's durable storage."""

    @property
    def streams_events(self) -> bool:
        """Whether an event stream is configured, so that events have a live reader."""

    def now_ms(self) -> int:
        """Return the time on a monotonic clock."""

    def wall_ms(self) -> int:
        """Return milliseconds since 1970, for ctime, mtime and metrics only."""

    def nonce(self) -> str:
        """Return a fresh, unguessable string."""

    def publish(self, published: Note, message_id: str = "") -> str:
        """Record an event; return its id."""

    def because(self, cause: tuple[str, ...]) -> None:
        """Set the cause to record for subsequently published events."""

    def set_timer(self, name: str, after_ms: int) -> None:
        """Schedule `fire(name)`; setting a timer again replaces it."""

    def stop_timer(self, name: str) -> None:
        """Cancel a timer."""

    def settle_soon(self) -> None:
        """Schedule `settle` after all currently ready input has been handled."""

    def publish_soon(self) -> None:
        """Call `publish_txn_ranges` after a short delay, to batch more writes."""

    def run_in_background(
        self, job: Callable[[], T], done: Callable[[T], None]
    ) -> None:
        """Run a job that may block; `done` gets its result, now or later."""

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Persist the membership and connect to the servers of both configurations."""

    def send_vote(self, to: int, notification: Notification) -> None:
        """Send a vote."""

    def send(self, links: tuple[int, ...], batches: Sequence[Batch]) -> None:
        """Queue packets on some links."""

    def send_tree(self, link: int, chunks: Iterator[bytes]) -> None:
        """Stream a tree; later packets queue behind it."""

    def listen(self, *, observers: bool) -> None:
        """Accept learners or, as a follower, observers.

        Call `listening` or `listen_failed`, now or later.
        """

    def dial(self, sid: int, *, follower: bool) -> None:
        """Connect to a leader or an observer master."""

    def disconnect(self, link: int) -> None:
        """Close one quorum connection."""

    def close_links(self) -> None:
        """Close all links and the quorum port."""

    def flush(self) -> None:
        """Write the queued output for peers and clients."""
