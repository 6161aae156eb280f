"""`/commands/snapshot`: downloads the whole tree; needs all permissions on `/`.

Saved as `version-2/snapshot.ZXID` in an empty data folder, the file initializes a
server; `/commands/restore` accepts it, too.
"""

from collections.abc import Mapping

from node.admin.permission import RateLimiter, Response, auth_error, json_response
from node.admin.view import View
from node.storage.image import TreeImage

NAMES = ("snapshot", "snap")


class SnapshotCommand:
    """Sends a point-in-time snapshot of the tree."""

    def __init__(self, view: View) -> None:
        """Set up the command and its rate limit."""
        self.view = view
        self.rate_limiter = RateLimiter(view, NAMES[0])

    def answer(self, authorization: str | None, query: Mapping[str, str]) -> Response:
        """Return the snapshot, with its zxid and size as headers, or an error."""
        node = self.view.node
        if (why := auth_error(self.view, NAMES[0], authorization)) is not None:
            return why
        if query.get("streaming", "true").lower() != "true":
            hint = f"snapshots are in {node.config.data_dir}/version-2"
            return json_response(400, NAMES[0], hint)
        if node.service.tree.before_change is not None:
            return json_response(429, NAMES[0], "another one is being sent")
        if (why := self.rate_limiter.refused()) is not None:
            return why
        return 200, "application/octet-stream", SnapshotFile(node.service.tree), {}


class SnapshotFile(TreeImage):
    """A snapshot as a streamed HTTP response body."""

    def headers(self, size: int) -> Mapping[str, str]:
        """Return the response headers that ZooKeeper sends with a snapshot."""
        return {"last_zxid": f"0x{self.zxid:x}", "snapshot_size": str(size)}
