"""The server's code that `s` steps over, because it is no part of the protocol."""

from types import FrameType

# Events, log lines, metrics and clocks: skipped with everything that they call.
REPORTING = (
    "node.admin.metrics.",
    "node.clients.connection.Latency.",
    "node.clients.service.Service._count_",
    "node.clients.write_times.",
    "node.effects.note",
    "node.measures.",
    "node.requests.Requests._summarize",
    "node.server.Server._publish",
    "node.server.Server.publish_",
    "node.shell.server.Node._flush_events",
    "node.shell.server.Node.because",
    "node.shell.server.Node.logged",
    "node.shell.server.Node.publish",
    "node.shell.server.Node.wall_ms",
    "node.shell.quorum_port.Link._publish_",
    "node.shell.quorum_port.Link.publish_",
    "node.shell.timers.Timers.now_ms",
    "node.tree.digest.",
    "node.tree.forecast.",
    "node.txn_ranges.",
)
# Encoding, fault injection and running a student's file: skipped, but not their calls
# back to the server.
_PASSING_ON = ("node.wire.", "node.faults.", "node.usercode.")
_COMPREHENSIONS = ("<listcomp>", "<dictcomp>", "<setcomp>", "<genexpr>")


def bookkeeping_in(frame: FrameType) -> set[str]:
    """Return the kinds of bookkeeping that a frame is part of; often none."""
    kinds = set()
    if frame.f_code.co_name in _COMPREHENSIONS:
        kinds.add("comprehension")
    if _name_of(frame).startswith(_PASSING_ON):
        kinds.add("passing on")
    caller: FrameType | None = frame
    while caller is not None:
        if _name_of(caller).startswith(REPORTING):
            return {*kinds, "reporting"}
        caller = caller.f_back
    return kinds


def _name_of(frame: FrameType) -> str:
    return f"{frame.f_globals.get('__name__')}.{frame.f_code.co_qualname}"
