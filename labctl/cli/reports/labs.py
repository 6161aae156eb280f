"""`labctl ls`: the labs, and any resource that belongs to none of them."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from labctl.base.console.console import Console
from labctl.base.console.content import Content
from labctl.base.console.results import Json, Result, Status
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import VirtualTime, has
from labctl.core.config.topology import Topology, load
from labctl.core.files.home import lab_folder, lab_names
from labctl.core.lab.resources import LEFT_OVER, Inventory, find, is_listed, ownership
from labctl.core.operations.prune import description
from labctl.core.runtimes.base import Resource


@dataclass
class LabList(Result):
    """The labs on this machine and, optionally, resources that belong to no lab."""

    labs: list[Status]
    unread: dict[str, Text]  # why a lab could not be read, by its name
    inventory: Inventory | None

    @property
    def others(self) -> list[Resource]:
        """The resources that belong to no lab of this state folder."""
        resources = self.inventory.resources if self.inventory else ()
        return [resource for resource in resources if not is_listed(resource)]

    def show(self, console: Console) -> None:
        """Print one row for each lab, then one for each stray resource."""
        for name, reason in self.unread.items():
            console.warning(Text("ls.unseen", {"lab": name, "why": reason}))
        if self.labs:
            console.table([_cells(lab) for lab in self.labs])
        elif not self.unread:
            console.heading(Text("ls.none"))
        if self.inventory:
            for warning in self.inventory.warnings:
                console.warning(warning)
        for resource in self.others:
            bare = "" if resource.folder else ".bare"  # an image belongs to no one lab
            params = {"what": description(resource), "folder": resource.folder}
            whose = ownership(resource)
            label = "left-over" if whose == LEFT_OVER else "elsewhere"
            console.field(label, Text(f"ls.{whose}{bare}", params))
        if LEFT_OVER in map(ownership, self.others):
            console.suggest(Text("ls.prune"))
        elif not self.labs and not self.unread:
            console.suggest(Text("ls.next"))

    def document(self, console: Console) -> Json:
        """Return the status of each lab."""
        unreadable = [
            {"lab": n, "why": console.text(reason)} for n, reason in self.unread.items()
        ]
        others = {"others": [*map(_to_json, self.others)]} if self.inventory else {}
        labs = [lab.document(console) for lab in self.labs]
        return {"labs": labs, "unread": unreadable, **others}


def list_labs(console: Console, *, include_orphans: bool) -> LabList:
    """Query every lab; with `include_orphans`, look for stray resources too."""
    labs = []
    unread = {}
    for name in lab_names():
        folder = lab_folder(name)
        try:
            if topology := load(folder):
                labs.append(_status(topology, folder, console))
        except LabError as error:  # its file is damaged, or its engine does not answer
            unread[name] = error.message
    return LabList(labs, unread, find() if include_orphans else None)


def _status(topology: Topology, folder: Path, console: Console) -> Status:
    from labctl.core.lab.open_lab import OpenLab  # an empty list needs neither
    from labctl.core.lab.status import status_of

    views = OpenLab.at(topology, folder, console).look()
    return status_of(topology._replace(lab=folder.name), views)


def _cells(lab: Status) -> dict[str, Content]:
    quorum = "quorum.yes" if lab.quorum else "quorum.no"
    return {
        "lab": lab.lab,
        "runtime": lab.runtime,
        "up": f"{sum(node.up for node in lab.nodes.values())}/{len(lab.nodes)}",
        "quorum": Text(quorum, {"leader": lab.leader}),
        "clients": "-" if has(lab.runtime, VirtualTime) else lab.connection,
    }


def _to_json(resource: Resource) -> dict[str, Any]:
    """Return a resource that belongs to no lab as JSON data."""
    folder = resource.folder or None
    fields = {"kind": resource.kind, "name": resource.name, "lab": resource.lab or None}
    return {**fields, "folder": folder, "whose": ownership(resource)}
