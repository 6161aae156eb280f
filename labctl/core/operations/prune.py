"""`labctl prune`: remove the resources that old labs left on this machine."""

from collections.abc import Sequence
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.files.home import home
from labctl.core.files.ownership import remove_if_empty
from labctl.core.lab.resources import (
    count_attempts,
    find,
    foreign_paths,
    is_in_this_home,
    remove_all,
)
from labctl.core.runtimes.base import Resource

_NAMES_SHOWN = 10


def prune(lab: str, console: Console, *, dry_run: bool, sure: bool) -> None:
    """List the leftovers of one lab or of all, and remove them once confirmed."""
    inventory = find(lab)
    for warning in inventory.warnings:
        console.warning(warning)
    resources = inventory.left_over()
    if not lab and (exercises := count_attempts()):
        params = {"n": exercises, "folder": home() / "classroom"}
        console.field("kept", Text("prune.exercises", params))
    print_kept(foreign_paths(lab), console)
    if not resources:
        console.result(Mark.NONE, Text("prune.nothing"))
        return
    print_resources(resources, console)
    count = {"n": len(resources)}
    if dry_run:
        console.result(Mark.NONE, Text("prune.dry", count))
    elif confirmed(console, "prune", Text("prune.sure", count), sure=sure):
        remove_resources(resources, console)
    else:
        console.result(Mark.NONE, Text("prune.kept"))


def confirmed(console: Console, command: str, question: Text, *, sure: bool) -> bool:
    """Return whether to proceed: `--yes` was passed, or the user confirms.

    Without a terminal to ask on, consent is never assumed.
    """
    if not sure and not console.is_interactive:
        raise LabError.of("consent.needed", USAGE, verb=command)
    return sure or console.confirm(question)


def print_resources(resources: Sequence[Resource], console: Console) -> None:
    """Print the leftover resources, grouped by the state folder that they name."""
    by_folder: dict[str, list[Resource]] = {}
    for resource in resources:
        folder = resource.folder if resource.lab else ""
        by_folder.setdefault(folder, []).append(resource)
    for folder, group in sorted(by_folder.items()):
        if folder:
            key = "prune.here" if is_in_this_home(group[0]) else "prune.other-home"
            console.heading(Text(key, {"folder": folder}))
        for resource in group:
            console.print(description(resource))
            for name in resource.guests:
                console.field("kept", Text("prune.guest", {"name": name}))


def print_kept(paths: Sequence[Path], console: Console) -> None:
    """Name the user's files in LABCTL_HOME that a removal leaves alone."""
    names = [str(path.relative_to(home())) for path in paths[:_NAMES_SHOWN]]
    if len(paths) > _NAMES_SHOWN:
        names.append("…")
    if names:
        console.field(
            "kept", Text("prune.foreign", {"names": tuple(names), "home": home()})
        )


def description(resource: Resource) -> Text:
    """Describe a leftover and the lab that it belonged to."""
    kind = Text(f"belonging.{resource.kind}", {"name": resource.name})
    params = {"what": kind, "lab": resource.lab}
    return Text("belonging.of", params) if resource.lab else kind


def remove_resources(resources: Sequence[Resource], console: Console) -> None:
    """Remove the resources, and print their count."""
    removed_count = 0
    try:
        for _ in remove_all(resources):
            removed_count += 1
    finally:
        console.result(Mark.NONE, Text("prune.done", {"n": removed_count}))
        remove_if_empty(home() / "labs")
