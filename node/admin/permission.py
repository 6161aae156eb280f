"""Authorization and rate limits for the AdminServer's snapshot, restore and shed.

As in ZooKeeper 3.9 (class Commands): the caller needs all permissions on the root
znode, and snapshot and restore are rate-limited.
"""

import json
from collections.abc import Mapping
from typing import Any

from node.admin.view import NOT_SERVING, View
from node.clients.auth import digest_identities

RATE_LIMIT_INTERVAL_MS = 300_000  # admin.rateLimiterIntervalInMS
Response = tuple[int, str, Any, Mapping[str, str]]  # as `node.shell.http` sends it


def json_response(
    status: int, command: str, error: str | None, **fields: object
) -> Response:
    """Return a command's JSON response."""
    body = json.dumps({**fields, "command": command, "error": error})
    return status, "application/json", body.encode(), {}


def auth_error(view: View, command: str, authorization: str | None) -> Response | None:
    """Return an error response unless the caller may run the command."""
    service = view.node.service
    if not service.is_answering:
        return json_response(200, command, NOT_SERVING)
    if authorization is None:
        return json_response(401, command, "Auth info is missing for the command")
    scheme, _, auth = authorization.partition(" ")
    acls = service.tree.acls
    if scheme != "digest" or not auth or scheme not in acls.rules.schemes:
        return json_response(401, command, "Not authenticated")
    ids = digest_identities(auth, service.settings.auth)
    root = service.tree.nodes["/"].acl
    if not all(acls.allows(root, 1 << bit, ids) for bit in range(5)):
        return json_response(403, command, "Not authorized")
    return None


class RateLimiter:
    """A command's `enabled` setting and its rate limit."""

    def __init__(self, view: View, command: str) -> None:
        """Read `admin.COMMAND.enabled` and the minimum interval between calls."""
        self.view = view
        self.command = command
        config = view.node.config
        self.enabled = config.flag(f"admin.{command}.enabled", default=True)
        self.interval_ms = config.number(
            "admin.rateLimiterIntervalInMS", RATE_LIMIT_INTERVAL_MS
        )
        self._next_allowed_ms = 0  # when it may be used again

    def refused(self) -> Response | None:
        """Return an error if disabled or rate-limited; otherwise record the call."""
        if not self.enabled:
            reason = f"{self.command.capitalize()} command is disabled"
            return json_response(503, self.command, reason)
        now_ms = self.view.node.now_ms()
        if now_ms < self._next_allowed_ms:
            return json_response(
                429, self.command, f"wait {self._next_allowed_ms - now_ms} ms"
            )
        self._next_allowed_ms = now_ms + self.interval_ms
        return None
