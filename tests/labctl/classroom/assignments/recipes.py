"""Lists the correct and buggy recipes in tests/data/recipes, and how each fails."""

from pathlib import Path

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import check, track_of
from labctl.classroom.assignments.recipes.check import worlds_of
from labctl.classroom.assignments.recipes.server import STAT_FIELDS
from labctl.classroom.assignments.recipes.specs import SPECS
from labctl.classroom.assignments.recipes.student import StudentRecipe

RECIPES_DIR = Path(__file__).parents[3] / "data" / "recipes"
CORRECT_RECIPES = sorted(path.stem for path in RECIPES_DIR.glob("right/*.txt"))
# name: the harm, the stages passed, a part of the line that is blamed, and the hint
WRONG_RECIPES = {
    "counter-blind-retry": ("high-count", 1, "zk.set", "lost-reply"),
    "counter-default-retry": ("uncaught", 1, "retry(zk.", "retry-limit"),
    "counter-no-retry": ("uncaught", 1, "zk.", "retry"),
    "counter-no-version": ("same-count", 0, "zk.set", "same-count"),
    "counter-unchecked-commit": ("same-count", 0, "transaction", "unchecked-commit"),
    "election-leads-forever": ("disagreement", 2, "zk.get", "expired"),
    "election-not-ephemeral": ("dead-leader", 2, "zk.create", "not-ephemeral"),
    "election-sorted-by-name": ("two-leaders", 0, "zk.get_children", "two-leaders"),
    "fencing-paused-holder": ("lost-update", 2, "work(", "lost-update"),
    "fencing-session-id": ("refused", 0, "work(", "refused"),
    "lock-deadline": ("two-holders", 0, "time.sleep", "gave-up"),
    "lock-gives-up": ("two-holders", 0, "time.sleep", "gave-up"),
    "lock-lost-wakeup": ("stuck", 0, "zk.exists", "already-gone"),
    "lock-no-release": ("stuck", 0, "zk.exists", "stuck"),
    "lock-no-second-look": ("two-holders", 1, "zk.exists", "disconnected"),
    "lock-not-ephemeral": ("stuck", 2, "zk.create", "not-ephemeral"),
    "lock-numbers-as-text": ("two-holders", 0, "zk.get_children", "used"),
    "lock-orphan": ("stuck", 1, "zk.create", "lost-reply"),
    "lock-retried-delete": ("two-holders", 1, "zk.delete", "foreign-delete"),
    "lock-retried-work": ("worked-twice", 1, "work()", "worked-twice"),
    "lock-sorted-by-name": ("two-holders", 0, "zk.get_children", "two-holders"),
    "lock-waiter-never-looks": ("two-holders", 2, "zk.exists", "expired"),
    "reader-gives-up-sync": ("stale-read", 1, "zk.sync", "failed-sync"),
    "reader-reads-twice": ("stale-read", 1, "zk.get", "stale-read"),
    "watcher-by-version": ("stale-config", 0, "zk.get", "skipped-value.new"),
    "watcher-callback-raises": ("stale-config", 0, "zk.get", "logged"),
    "watcher-gap": ("stale-config", 0, "zk.get", "skipped-value"),
    "watcher-ignores-disconnect": ("stale-config", 1, "zk.get", "disconnected"),
    "watcher-late-clear": ("stale-config", 0, "clear()", "cleared"),
    "watcher-listener-request": ("deadlock", 1, "zk.exists", "listener-request"),
    "watcher-lock-twice": ("stale-config", 0, "with LOCK", "mutex"),
    "watcher-once": ("stale-config", 0, "zk.exists", "no-watch"),
    "watcher-skips-empty": ("stale-config", 0, "DataWatch", "values"),
    "watcher-two-threads": ("older-config", 0, "apply(", "two-threads"),
}


def source_of(name):
    (path,) = RECIPES_DIR.glob(f"*/{name}.txt")
    return Source(path.read_text("utf-8"), f"{name}.py")


def worlds_for(source):
    student = StudentRecipe(SPECS[track_of(source).name], source)
    return worlds_of(student.spec, student, frozenset(STAT_FIELDS))


def check_text(code):
    return check(Source(code, "recipe.py"))
