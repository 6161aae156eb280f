"""`/commands/shed_connections`: disconnects a percentage of clients to rebalance.

Use it before removing a server, or when a restarted server has no clients. Each
disconnected client resumes its session on the next server in its list. Based on
ZooKeeper's Commands.ShedConnectionsCommand.
"""

import json

from node.admin.permission import Response, auth_error, json_response
from node.admin.view import View
from node.events.service_events import ConnectionsShed

NAMES = ("shed_connections", "shed")


class ShedCommand:
    """Closes the requested percentage of client connections, evenly spread."""

    def __init__(self, view: View) -> None:
        """Create the command; it accesses the node through `view`."""
        self.view = view

    def refused(self, authorization: str | None) -> Response | None:
        """Return an error response unless the caller may run the command."""
        return auth_error(self.view, NAMES[0], authorization)

    def execute(self, body: bytes) -> Response:
        """Handle `{"percentage": 0 to 100}`; report how many were closed."""
        try:
            percentage = _parse_percentage(body)
        except ValueError as error:
            return json_response(400, NAMES[0], str(error))
        node = self.view.node
        connections = list(node.service.connections)
        count = round(len(connections) * percentage / 100)
        for index in range(count):
            conn = connections[index * len(connections) // count]
            node.service.state.close(conn, "shed")
        shed_event = ConnectionsShed(count, len(connections), percentage)
        node.service.notes.append(shed_event)
        node.settle_soon()
        fields = {"connections_shed": count, "percentage_requested": percentage}
        return json_response(200, NAMES[0], None, **fields)


def _parse_percentage(body: bytes) -> int:
    if not body:
        raise ValueError("Request body is required")
    try:
        request = json.loads(body)
    except ValueError as error:
        why = f"Invalid JSON or failed to read request body: {error}"
        raise ValueError(why) from None
    if not isinstance(request, dict) or "percentage" not in request:
        raise ValueError("Missing required field: percentage")
    percentage = request["percentage"]
    if type(percentage) is not int or not 0 <= percentage <= 100:
        raise ValueError("Percentage must be between 0 and 100")
    return percentage
