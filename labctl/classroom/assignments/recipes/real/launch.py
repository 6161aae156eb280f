"""`code check --real`: repeats a failing run in a worker process, and reports on it."""

import json
import pickle
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from labctl.base.errors import INCONCLUSIVE, LabError
from labctl.base.i18n.text import Text
from labctl.base.shipped import our_environment, python
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.recipes.actions import RAISE
from labctl.classroom.assignments.recipes.real.plan import Outcome, Plan
from node.usercode.runner import printable

_TIME_LIMIT_S = 600


class Job(NamedTuple):
    """The worker's input."""

    plan: Plan
    source: Source
    result_path: Path
    stuck_after_s: float | None = None


def run_plan(plan: Plan, source: Source, stuck_after_s: float | None = None) -> Outcome:
    """Repeat a run with kazoo; LabError if the servers or the worker fail."""
    with TemporaryDirectory(prefix="labctl-", ignore_cleanup_errors=True) as folder:
        job = Job(plan, source, Path(folder, "outcome.json"), stuck_after_s)
        try:
            worker = subprocess.run(  # noqa: S603  (our own interpreter and module)
                python("-m", "labctl.api.replay_worker"),
                input=pickle.dumps(job),
                env=our_environment() | {"PYTHONBREAKPOINT": "0"},
                capture_output=True,
                timeout=_TIME_LIMIT_S,
                check=False,
            )
            if job.result_path.exists():
                return Outcome(*json.loads(job.result_path.read_bytes()))
            why = worker.stderr.decode(errors="replace").strip().rpartition("\n")[2]
        except subprocess.TimeoutExpired:
            why = f"> {_TIME_LIMIT_S} s"
    raise LabError.of("recipes.real.failed", INCONCLUSIVE, why=printable(why))


def confirm(plan: Plan, source: Source, kind: str) -> tuple[bool, Text]:
    """Repeat a failing run, and say whether real clients came to the same harm."""
    harm, params, followed = run_plan(plan, source)
    if harm is None:
        key = "recipes.real.unharmed" if followed else "recipes.real.diverged"
        return False, Text(key)
    is_same = is_same_harm(kind, harm)
    key = "recipes.real.confirmed" if is_same else "recipes.real.other"
    return is_same, Text(key, {"harm": Text(f"recipes.harm.{harm}", params)})


def is_same_harm(reported: str, real: str | None) -> bool:
    """Compare a Failure's kind with a real harm; from outside, endless looks stuck."""
    return real == {"uncaught": RAISE, "endless": "stuck"}.get(reported, reported)
