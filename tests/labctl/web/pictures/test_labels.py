"""Diagram labels do not overlap, and are large enough to read."""

import re
from pathlib import Path

import pytest

from labctl.web.pictures.spacetime import full_scope, layout
from labctl.web.pictures.svg import place_labels, svg
from tools.harness.generated_runs import seeded_run

SEED_COUNT, SEEDS_PER_TEST = 200, 20
EVENTS_PER_RUN = 160
STYLES_DIR = Path(__file__).parents[4] / "labctl" / "web" / "frontend"


@pytest.mark.full
@pytest.mark.long(in_full=["0"])
@pytest.mark.sim
@pytest.mark.parametrize("first", range(0, SEED_COUNT, SEEDS_PER_TEST))
def test_labels_do_not_overlap_in_generated_diagrams(first: int) -> None:
    arrows = label_count = 0
    for seed in range(first, first + SEEDS_PER_TEST):
        run = seeded_run(seed, EVENTS_PER_RUN)
        diagram = layout(run, full_scope(run))
        found = place_labels(diagram, "zh" if seed % 2 else "en")
        labels = [
            label for label in (*found.arrows, *found.marks, *found.bands) if label.text
        ]
        labels.sort(key=lambda label: label.box.top)
        for index, current in enumerate(labels):
            for other in labels[index + 1 :]:
                if other.box.top >= current.box.bottom:
                    break
                assert not current.box.overlaps(other.box), (seed, current, other)
        arrows += len(found.arrows)
        label_count += sum(bool(label.text) for label in found.arrows)
    assert label_count > 0.8 * arrows, "a picture without words says nothing"


@pytest.mark.system
def test_no_text_is_below_12_pixels() -> None:
    for stylesheet in STYLES_DIR.rglob("*.css"):
        css = stylesheet.read_text(encoding="utf-8")
        sizes = re.findall(r"font(?:-size)?: *([\d.]+)(px|rem)", css)
        assert all(float(n) >= (12 if unit == "px" else 0.8) for n, unit in sizes)
    run = seeded_run(1, EVENTS_PER_RUN)
    assert "font-size=" not in svg(layout(run, full_scope(run)), "t", "en")
