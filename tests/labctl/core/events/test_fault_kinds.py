"""A stored fault reads back as the value that it was written from."""

from dataclasses import dataclass

import pytest

from labctl.core.events import fault_kinds as kinds
from labctl.core.events.fault_kinds import ClientFault, RequestFilter, read_fault

STORED = [  # examples of each kind; a released text must stay as it is
    ("cut", "", kinds.Cut()),
    ("partition", "1,2 / 3", kinds.Partition(((1, 2), (3,)))),
    ("unplug", "", kinds.Unplug()),
    ("hold", "", kinds.Hold()),
    ("hold", "from COMMIT", kinds.Hold("COMMIT")),
    ("delay", "300 ms", kinds.Delay(300)),
    ("delay", "300 ms ± 50 ms", kinds.Delay(300, 50)),
    ("lose", "2 × ACK", kinds.Lose("ACK", 2)),
    ("disk", "fsync-delay 800 ms", kinds.SlowDisk(800)),
    ("disk", "full", kinds.FullDisk()),
    ("disk", "full after 3", kinds.FullDisk(3)),
    ("disk", "torn-tail", kinds.TornTail()),
    ("clock", "-0.5 s", kinds.ClockSkew(-500)),
    ("clock", "+3.1536e+07 s", kinds.ClockSkew(31_536_000_000)),
    ("limit", "64 MB · 0.5 CPU", kinds.Limit(64 << 20, 0.5)),
    ("limit", "0.01 CPU", kinds.Limit(0, 0.01)),
    ("pause", "", kinds.Pause()),
    ("isolate", "clients", ClientFault("isolate", "clients")),
    ("hold-events", "0x1f", ClientFault("hold", "0x1f", "events")),
    (
        "delay-replies",
        "clients 300 ms",
        ClientFault("delay", "clients", "replies", delay=kinds.Delay(300)),
    ),
    (
        "lose-reply",
        "0x1f write",
        ClientFault("lose", "0x1f", "replies", RequestFilter("write", "", 1)),
    ),
    (
        "lose-request",
        "clients set /a b* × 2 #4",
        ClientFault("lose", "clients", "requests", RequestFilter("set", "/a b*", 2, 3)),
    ),
]


def declared_kinds(base=kinds.FaultKind):
    """Return every kind of fault that a command can set."""
    found = []
    for kind in base.__subclasses__():
        if kind.__module__ == kinds.__name__ and kind is not kinds.UnknownFault:
            found += declared_kinds(kind) or [kind]
    return found


@pytest.mark.parametrize(("kind", "detail", "fault"), STORED)
def test_stored_text_and_value_convert_into_each_other(kind, detail, fault):
    assert read_fault(kind, detail) == fault, "see _STORED_FORMS in fault_kinds.py"
    assert (fault.kind, fault.detail) == (kind, detail)


@pytest.mark.parametrize("kind", declared_kinds())
def test_kind_has_an_example(kind):
    examples = {type(fault) for *_, fault in STORED}
    assert kind in examples, f"add {kind.__name__} to STORED in test_fault_kinds.py"


@pytest.mark.parametrize(
    ("kind", "detail"),
    [("flood", ""), ("delay", "soon"), ("delay", "9" * 5000 + " ms")],
)
def test_unreadable_fault_keeps_its_text(kind, detail):
    assert read_fault(kind, detail) == kinds.UnknownFault(kind, detail)


def test_kind_without_an_effect_cannot_be_created():
    @dataclass(frozen=True)
    class Flood(kinds.LinkFault):
        command = "flood"

    with pytest.raises(TypeError, match="effect"):
        Flood()
