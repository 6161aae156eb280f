"""The lab: starts ZooKeeper ensembles, breaks them, and explains what happens.

The public API is `__all__`, `labctl.testing` and `labctl.classroom.grades`.
Every other module is internal and may change in any release.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from labctl.api.fault import Fault, FaultNotFiredError
    from labctl.api.lab import Lab
    from labctl.api.program import NotPrintedError, Program
    from labctl.base.console.results import NodeStatus, ProgramStatus, Status
    from labctl.base.console.values import Change, Event, Explanation, Output, Reply
    from labctl.base.errors import LabError

__all__ = [
    "Change",
    "Event",
    "Explanation",
    "Fault",
    "FaultNotFiredError",
    "Lab",
    "LabError",
    "NodeStatus",
    "NotPrintedError",
    "Output",
    "Program",
    "ProgramStatus",
    "Reply",
    "Status",
]


def __getattr__(name: str) -> object:
    """Import on first use, so that the command line and pytest start quickly."""
    if name == "__version__":
        from node import VERSION

        return VERSION
    if name in __all__:
        from labctl.api import fault, lab, program
        from labctl.base.console import results, values

        modules = (results, values, fault, program, lab)
        return next(vars(module)[name] for module in modules if name in vars(module))
    raise AttributeError(f"module 'labctl' has no attribute {name!r}")
