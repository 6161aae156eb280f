"""What `labctl ls` prints: the labs, and anything that belongs to none of them."""

from collections.abc import Sequence
from typing import Any

from rich.table import Table

from labctl.cluster.lab import OpenLab
from labctl.cluster.resources import LEFT_OVER, Inventory, find, of_home, ownership
from labctl.cluster.status import document
from labctl.config.topology import load
from labctl.console.console import Console
from labctl.errors import LabError
from labctl.i18n.text import Text
from labctl.lifecycle.prune import description
from labctl.runtimes.base import Resource
from labctl.system.home import lab_folder, lab_names


def list_report(console: Console, *, everything: bool) -> None:
    """One row per lab, then one per stray item; or one JSON document."""
    labs, unread = _labs(console)
    inventory = find() if everything else Inventory(())
    others = [thing for thing in inventory.things if not of_home(thing)]
    if console.quiet:
        listed = {"others": [_row(thing) for thing in others]} if everything else {}
        console.document({"v": 1, "labs": labs, "unread": unread, **listed})
        return
    if labs:
        console.show(_table(labs, console))
    elif not unread:
        console.print(Text("ls.none"))
    for unasked in inventory.unasked:
        console.print(unasked)
    for thing in others:
        bare = "" if thing.folder else ".bare"  # an image belongs to no single lab
        params = {"what": description(thing), "folder": thing.folder}
        console.print(Text(f"ls.{ownership(thing)}{bare}", params))
    if any(ownership(thing) == LEFT_OVER for thing in others):
        console.print(Text("ls.prune"))
    elif not labs and not unread:
        console.print(Text("ls.next"))


def _labs(console: Console) -> tuple[list[dict[str, Any]], list[dict[str, str]]]:
    """Return the labs, and those that could not be read, with the reason."""
    documents = []
    unread = []
    for name in lab_names():
        folder = lab_folder(name)
        try:
            if (topology := load(folder)) is None:
                continue
            lab = OpenLab.at(topology, folder, console)
            documents.append(document(topology, lab.look()))
        except LabError as error:  # its file is damaged, or its engine does not answer
            console.print(Text("ls.unseen", {"lab": name, "why": error.message}))
            unread.append({"lab": name, "why": console.text(error.message)})
    return documents, unread


def _table(labs: Sequence[dict[str, Any]], console: Console) -> Table:
    table = console.table("lab", "runtime", "up", "quorum", "clients", no_wrap=True)
    table.columns[-1].no_wrap = False  # on a narrow screen, this one is cut
    for lab in labs:
        nodes = lab["nodes"]
        running = sum(1 for node in nodes if node["up"])
        quorum = Text("quorum.no")
        if lab["quorum"]:
            quorum = Text("quorum.yes", {"leader": lab["leader"]})
        table.add_row(
            lab["lab"],
            lab["runtime"],
            f"{running}/{len(nodes)}",
            console.text(quorum),
            lab["connection"],
        )
    return table


def _row(thing: Resource) -> dict[str, Any]:
    """Return a stray item as JSON data."""
    folder = thing.folder or None
    named = {"kind": thing.kind, "name": thing.name, "lab": thing.lab or None}
    return {**named, "folder": folder, "whose": ownership(thing)}
