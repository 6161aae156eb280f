"""The gallery: well-known scenarios, run in the simulator and exported as pages."""

from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import yaml

from labctl.base.console.console import Console
from labctl.base.i18n.text import LANGUAGES
from labctl.base.shipped import SHIPPED
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.journal import events_of
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recording import Recording
from labctl.web.pictures.html import Heading, Names, html
from labctl.web.pictures.saving import reporting_write_errors, save
from labctl.web.pictures.spacetime import full_scope

SEED = 1


class Scene(NamedTuple):
    """A gallery scenario: its id, its title, and the commands that produce it."""

    id: str
    title: Names
    commands: tuple[str, ...]


def scenes() -> Iterator[Scene]:
    """Yield all scenarios in gallery order."""
    path = SHIPPED / "conf" / "gallery.yaml"
    for entry in yaml.safe_load(path.read_text(encoding="utf-8")):
        english, chinese = (entry["title"][lang] for lang in LANGUAGES)
        yield Scene(entry["id"], (english, chinese), tuple(entry["do"]))


def perform(scene: Scene) -> Recording:
    """Run a scenario in the simulator and return its recording."""
    with ScriptedLab(SEED) as lab:
        for command in scene.commands:
            lab.perform(command)
        records = lab.records
    open_event = events_of(LabOpened, records)[0]
    return Recording(scene.id, tuple(records), open_event.voters, open_event.observers)


def page_of(scene: Scene, lang: str) -> str:
    """Return the HTML page of one scenario."""
    recording = perform(scene)
    return html(recording, full_scope(recording), lang, heading=Heading(scene.title))


def write_gallery(folder: Path, console: Console) -> None:
    """Write a page for every scenario into this folder."""
    with reporting_write_errors(folder):
        folder.mkdir(parents=True, exist_ok=True)
    for scene in scenes():
        save(folder / f"{scene.id}.html", page_of(scene, console.page_lang), console)
