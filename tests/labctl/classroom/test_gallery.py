"""Each page of `labctl sim --gallery` shows what its title promises."""

from typing import Any

import pytest

from labctl.classroom.gallery import Scene, page_of, perform, scenes
from node.events.events import SyncPlanned
from tests.labctl.web.pictures.exported import entries_of

SCENES = list(scenes())


def sentences(page: str) -> list[Any]:
    return [e["line"]["what"] for e in entries_of(page) if "line" in e]


@pytest.mark.slow
@pytest.mark.parametrize("scene", SCENES, ids=lambda scene: scene.id)
def test_gallery_page_is_narrated_and_small(scene: Scene) -> None:
    page = page_of(scene, "en")
    assert len(sentences(page)) > 10
    assert len(page.encode()) < 320_000


@pytest.mark.parametrize(
    ("name", "mode"), [("late-joiner-snap", "SNAP"), ("trunc", "TRUNC")]
)
def test_gallery_scenario_uses_the_expected_sync_mode(name: str, mode: str) -> None:
    (scene,) = [scene for scene in SCENES if scene.id == name]
    modes = {
        (record.event.sid, record.event.mode)
        for record in perform(scene).records
        if isinstance(record.event, SyncPlanned)
    }
    assert (2, mode) in modes
