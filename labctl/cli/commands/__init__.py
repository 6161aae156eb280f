"""The commands: one module for each topic of the help.

Every start of labctl loads all of these modules, so a handler imports what it needs in
its own body.
"""

from labctl.cli.commands import (
    classroom,
    code,
    data,
    doctor_hooks,
    faults,
    inspecting,
    lifecycle,
    next_step,
    programs,
    site,
    timeline,
    utilities,
)
from labctl.core.execution.declaration import register
from labctl.core.execution.execute import ERROR_HOOKS, FINAL_HOOKS, RUN_HOOKS
from labctl.core.operations import config_checks


def load() -> None:
    """Register all commands; each entry point calls this first."""
    for module in (
        site,
        utilities,
        classroom,
        code,
        data,
        programs,
        faults,
        inspecting,
        lifecycle,
        timeline,
    ):
        register(vars(module).values())
    RUN_HOOKS[:] = [classroom.record_in_attempt, classroom.lock_attempt]
    ERROR_HOOKS[:] = [next_step.withhold_repair]
    FINAL_HOOKS[:] = [next_step.suggest_next]
    config_checks.BEFORE_ADOPTING[:] = [doctor_hooks.check_adopted]
    config_checks.AFTER_STARTING[:] = [doctor_hooks.check_started]
