"""`/commands/restore`: replaces the tree on all servers with an uploaded one.

Its limits are those of ZooKeeper 3.9 (class Commands.RestoreCommand). ZooKeeper needs
an upload to each server. Here the leader installs the tree and sends it to all learners
in a new epoch, so it is on a majority's disks before it is served.
"""

from collections.abc import Callable

from node.admin.permission import RateLimiter, Response, auth_error, json_response
from node.admin.view import View
from node.storage.disk import StorageError
from node.storage.image import ImageReader
from node.system import collector
from node.wire.jute import MalformedRecord
from node.wire.notification import PeerState

NAMES = ("restore", "rest")


class RestoreCommand:
    """Accepts a snapshot file, as `/commands/snapshot` produces it."""

    def __init__(self, view: View) -> None:
        """Set up the command and its rate limit."""
        self.view = view
        self.rate_limiter = RateLimiter(view, NAMES[0])

    def refused(self, authorization: str | None) -> Response | None:
        """Return an error response, or None if the upload may proceed."""
        if (why := auth_error(self.view, NAMES[0], authorization)) is not None:
            return why
        peer = self.view.node.peer
        if peer.state is not PeerState.LEADING:
            reason = f"n{peer.leader} leads: send it there, and every server gets it"
            return json_response(409, NAMES[0], reason)
        return self.rate_limiter.refused()


class IncomingTree:
    """Parses an uploaded snapshot and installs its tree."""

    def __init__(self, view: View) -> None:
        self.view = view
        self.reader = ImageReader()

    def feed(self, piece: bytes) -> Response | None:
        """Parse a chunk; return an error response if it is not a snapshot."""
        try:
            self.reader.feed(piece)
        except (MalformedRecord, StorageError) as error:
            return json_response(500, NAMES[0], str(error))
        collector.freeze()  # znodes have no cycles: no collection need look at them
        return None

    def end(self, reply: Callable[[Response], None]) -> None:
        """Install the uploaded tree, and reply once it is being served."""
        try:
            tree = self.reader.finish()
        except StorageError as error:
            reply(json_response(500, NAMES[0], str(error)))
            return

        def done(zxid: int) -> None:
            if zxid < 0:
                reason = "another server leads now: nothing was restored"
                reply(json_response(500, NAMES[0], reason))
            else:
                reply(json_response(200, NAMES[0], None, last_zxid=f"0x{zxid:x}"))

        self.view.node.server.restore(tree, done)
