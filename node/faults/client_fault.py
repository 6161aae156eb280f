"""One client fault: what it selects, and how it is parsed from a command."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from node.faults.active import DURATION_MAX_MS
from node.faults.commands import CommandRefused, checked, number, text
from node.wire.operations import OP_SELECTORS

ISOLATE, DELAY, HOLD, LOSE = "isolate", "delay", "hold", "lose"
ACTIONS = (ISOLATE, DELAY, HOLD, LOSE)
REQUESTS, REPLIES, EVENTS = "requests", "replies", "events"
COUNT_MAX = 1000
PATTERN_MAX = 1000  # characters
PORT_MAX = 65535
TAG_MAX = (1 << 31) - 1


class ClientFault(NamedTuple):
    """A fault between clients and this server; every server gets the same one."""

    id: str
    action: str  # isolate | delay | hold | lose
    session: int = 0  # 0: every client
    messages: str = REQUESTS  # requests | replies | events; isolate stops them all
    op: str = ""  # one of SELECTORS; "": any message, pings included
    path: str = ""  # a shell pattern
    skip: int = 0  # this many matching messages pass first
    count: int = 0  # type: ignore[assignment]  # how many it affects; 0: no limit
    delay_ms: int = 0
    jitter_ms: int = 0
    for_ms: int = 0  # 0: until it is cleared
    admin_ports: Mapping[int, int] = {}  # by sid: the servers that share the count
    kind: str = ""  # the lab's name for it, for listings
    detail: str = ""
    tag: int = 0  # of the one program that it affects; see `program_tag`

    @property
    def is_selective(self) -> bool:
        """Whether the fault has a filter or a count; if not, it also affects pings."""
        return bool(self.op or self.path or self.count)

    def selects(self, session: int, tag: int) -> bool:
        """Return whether the fault applies to a connection."""
        return self.session in (0, session) and self.tag in (0, tag)


def parse_client_fault(command: Any) -> ClientFault:
    """Validate one fault of a command; raises CommandRefused."""
    fields = checked(command, "a client fault", ClientFault._fields)
    fault = ClientFault(
        id=text(fields, "id"),
        action=_parse_choice(fields, "action", ACTIONS),
        session=parse_session(fields.get("session", 0)),
        messages=_parse_choice(
            {"messages": REQUESTS, **fields}, "messages", _MESSAGE_KINDS
        ),
        op=_parse_choice({"op": "", **fields}, "op", ("", *OP_SELECTORS)),
        path=str(fields.get("path") or ""),
        skip=number(fields, "skip", COUNT_MAX),
        count=number(fields, "count", COUNT_MAX),
        delay_ms=number(fields, "delay_ms", DURATION_MAX_MS),
        jitter_ms=number(fields, "jitter_ms", DURATION_MAX_MS),
        for_ms=number(fields, "for_ms", DURATION_MAX_MS),
        admin_ports=_parse_admin_ports(fields.get("admin_ports", {})),
        kind=text(fields, "kind"),
        detail=str(fields.get("detail") or "")[: 2 * PATTERN_MAX],
        tag=number(fields, "tag", TAG_MAX),
    )
    _check_consistent(fault)
    return fault


_MESSAGE_KINDS = (REQUESTS, REPLIES, EVENTS)


def parse_session(value: object) -> int:
    """Validate a session id, which is a signed 64-bit number."""
    if type(value) is not int or not -(1 << 63) <= value < 1 << 63:
        raise CommandRefused(f"invalid session id: {value!r}")
    return value


def _check_consistent(fault: ClientFault) -> None:
    if fault.id in ("", "*"):
        raise CommandRefused(f"invalid fault id: {fault.id!r}")
    if len(fault.path) > PATTERN_MAX:
        raise CommandRefused(f"path has at most {PATTERN_MAX} characters")
    if (fault.action == DELAY) != bool(fault.delay_ms):
        raise CommandRefused("delay needs delay_ms, and nothing else takes it")
    if fault.jitter_ms > fault.delay_ms:
        raise CommandRefused("jitter_ms must not exceed delay_ms")
    if fault.skip and not fault.count:
        raise CommandRefused("skip needs count")
    if fault.action == LOSE and (not fault.count or fault.messages == EVENTS):
        raise CommandRefused("lose needs count, and takes requests or replies")
    if fault.action == ISOLATE and fault.is_selective:
        raise CommandRefused("isolate takes no op, path or count")
    if fault.messages == EVENTS and fault.op:
        raise CommandRefused("watch events are selected by path, not by op")


def _parse_choice(fields: dict[str, Any], key: str, choices: tuple[str, ...]) -> str:
    value = fields.get(key)
    if value not in choices:
        names = ", ".join(filter(None, choices))
        raise CommandRefused(f"{key} must be one of {names}, not {value!r}")
    return str(value)


def _parse_admin_ports(ports: object) -> dict[int, int]:
    if not isinstance(ports, dict) or not all(map(str.isdecimal, ports)):
        raise CommandRefused("admin_ports must map server ids to ports")
    return {int(sid): number(ports, sid, PORT_MAX, minimum=1) for sid in ports}
