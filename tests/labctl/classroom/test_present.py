"""`ex present`: pages fit a plain terminal, and position and votes are saved."""

import io
import re
import shlex
from collections.abc import Sequence
from pathlib import Path

import pytest
from rich.cells import cell_len
from rich.console import Console as RichConsole

from labctl.base.console.console import Console
from labctl.base.i18n.quoting import requote
from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import fill
from labctl.classroom.projector import present
from labctl.classroom.projector.present import (
    Page,
    Position,
    Talk,
)
from labctl.classroom.projector.slides import StepSlides, slides_of
from labctl.classroom.projector.talk import prepare_talk
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.handing_in import hand_in, idle_records, solved
from tests.support.messages import says, wording

COLUMNS, ROWS = 80, 23  # and one for what is typed
NAME = "first-quorum"
ONE_SHOT = Path(__file__).parents[2] / "data" / "one-shot.yaml"  # a teacher's own


def terminal(lang: str = "en") -> tuple[Console, io.StringIO]:
    console, output = Console(lang), io.StringIO()
    console.screen.rich = RichConsole(
        file=output, width=COLUMNS, force_terminal=True, color_system=None
    )
    return console, output


def run_presentation(
    monkeypatch: pytest.MonkeyPatch,
    input_lines: Sequence[str],
    folder: Path | None = None,
    name: str = NAME,
) -> str:
    """Run `ex present` with these input lines, then EOF; return the output."""
    monkeypatch.setattr(
        "sys.stdin", io.StringIO("".join(f"{s}\n" for s in input_lines))
    )
    console, output = terminal()
    present.present(name, "", folder, console, again=False)
    return output.getvalue()


def all_variants() -> list[tuple[str, str]]:
    return [
        (path.stem, variant)
        for path in library.files()
        for variant in (
            "",
            *(variant.id for variant in library.find(path.stem).variants),
        )
    ]


@pytest.mark.slow
@pytest.mark.parametrize(("name", "variant"), all_variants())
def test_every_presentation_page_fits_on_one_terminal_screen(
    name: str, variant: str
) -> None:
    """Includes the longest slide, on which every misconception has received votes."""
    exercise = library.find(name, variant)
    talk = prepare_talk(exercise, Path("/srv/class"))
    tallies: dict[str, dict[str, int]] = {}
    for misconception in exercise.misconceptions:
        answer = fill(misconception.answer, talk.variables)
        tallies.setdefault(f"{misconception.step}/{misconception.question}", {})[
            answer
        ] = 7
    position = Position(variant, 0, tallies)
    for page in present.pages_of(talk):
        for lang in LANGUAGES:
            console, output = terminal(lang)
            present._show_page(talk, page, position, console)
            console.gap()
            console.note(Text("present.prompt", {"page": 10, "pages": 40}))
            lines = output.getvalue().replace("\x1b[2J\x1b[H", "").splitlines()
            # A long command stays on one line, to be copied; the terminal folds it.
            folded = [line for line in lines if cell_len(line) > COLUMNS]
            extra_rows = sum(cell_len(line) // COLUMNS for line in folded)
            assert len(lines) + extra_rows <= ROWS, (page, output.getvalue())
            solution = exercise.steps[page.step].solution if page.kind == "do" else ()
            commands = tuple(requote(fill(c, talk.variables)) for c in solution)
            assert all(line.endswith(commands) for line in folded), folded


@pytest.mark.system
def test_predictions_are_counted_before_the_answer_is_shown(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = tmp_path / "class"
    folder.mkdir()
    for number in range(5):
        student = f"s{number}"
        wrong_answer = ("in-order", "leader", "3") if number < 2 else ("", "", "")
        hand_in(folder, NAME, student, solved(NAME, student, wrong_answer))
    hand_in(folder, NAME, "idle", idle_records(NAME))
    hand_in(folder, "kill-leader", "s0", solved("kill-leader", "s0"))
    (folder / "noise.sub.gz").write_bytes(b"noise")
    output = run_presentation(monkeypatch, ["", "", "3 4", "", "", "", ""], folder)
    pages = output.split("\x1b[2J\x1b[H")[1:]
    before, tally_page, do, story, reveal_page = pages[2:7]
    assert [line.split()[0::2] for line in rows(before)] == [["n2", "3"], ["n3", "2"]]
    assert [line.split()[0::2] for line in rows(tally_page)] == [
        ["n3", "6"],
        ["n2", "3"],
    ]
    assert says(tally_page, "present.counted", entry="3 4")
    assert not says(before + tally_page + do + story, "ex.was")
    assert says(reveal_page, "ex.was", true="n2")
    assert "✓ n2" in " ".join(reveal_page.split())
    assert "must be running when a majority forms" in " ".join(reveal_page.split())


@pytest.mark.system
@pytest.mark.parametrize("lang", LANGUAGES)
def test_pages_have_the_rows_that_the_commands_print(lang, monkeypatch):
    monkeypatch.setenv("COLUMNS", "200")
    talk = prepare_talk(library.find("even-numbers"), None)
    (cue,) = [cue for cue in talk.cues["four"] if cue.command == "labctl kill 1"]
    cells = [
        f"n{row.nodes[0]} {text(row.line.what, lang)} {text(row.line.why, lang)}"
        for row in cue.rows
    ]
    with Sandbox(1) as box:
        box.run("up --nodes 4", mute=True)
        output = box.run(f"kill 1 --lang {lang}").out
    printed = [" ".join(row.split()) for row in re.findall(r"t\+\S+(.*)", output)]
    assert len(printed) == 2
    assert cells == printed


def rows(page: str) -> list[str]:
    return [line for line in page.splitlines() if "█" in line]


@pytest.mark.system
def test_presentation_keeps_its_page_and_tally_after_the_terminal_closes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    run_presentation(monkeypatch, ["", "2 14"])  # and the terminal is closed
    screen_text = run_presentation(monkeypatch, ["", "b", "nonsense", "q"])
    assert says(screen_text, "present.resumed", page=2)
    assert "█ 14" in screen_text
    assert says(screen_text.split("\x1b[2J")[-1], "present.wrong", entry="nonsense")
    output = run_presentation(monkeypatch, ["14 2"])  # there is no n14
    assert says(output, "present.wrong", entry="14 2")
    assert says(screen_text, "present.prompt", page=3, pages=14)
    output = run_presentation(monkeypatch, [""] * 15)
    assert "labctl ex start first-quorum" in output
    assert not says(run_presentation(monkeypatch, ["q"]), "present.resumed")


@pytest.mark.system
@pytest.mark.parametrize("kept", ["", "[]", '{"page": "x"}', '{"counted": 3}'])
def test_damaged_position_file_restarts_the_presentation(
    kept: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    exercise = library.find(NAME)
    path = present._position_file(exercise)
    path.parent.mkdir(parents=True)
    path.write_text(kept)
    assert says(
        run_presentation(monkeypatch, ["q"]), "present.prompt", page=1, pages=14
    )


def test_exercise_without_simulation_is_presented_without_narration() -> None:
    exercise = library.find(NAME)
    step = exercise.steps[0]._replace(do=("labctl clock 1 +30s",))
    talk = prepare_talk(exercise._replace(steps=(step,), runtimes=("process",)), None)
    assert talk.narration(step.id) == []
    pages = present.pages_of(talk)
    assert "story" not in [page.kind for page in pages]
    console, output = terminal()
    for page in (Page("ask", 0), Page("count", 0), Page("reveal", 0), Page("do", 0)):
        present._show_page(talk, page, Position("", 0, {}), console)
    assert "Not simulated" in output.getvalue()
    assert "It was" not in output.getvalue()
    assert isinstance(talk, Talk)


def test_misconception_heading_shows_the_randomized_exercise_values():
    talk = prepare_talk(library.find("stale-read"), None)
    new_leader = talk.variables["new"]
    console, output = terminal()
    position = Position("", 0, {"held/shown": {str(new_leader): 3}})
    present._show_page(talk, Page("reveal", 0, 1), position, console)
    heading = console.text(Text("present.who-said", {"said": new_leader}))
    assert heading.strip() in output.getvalue()


@pytest.mark.parametrize("lang", LANGUAGES)
def test_answer_page_has_the_evidence_of_the_answer_slide(lang: str) -> None:
    talk = prepare_talk(library.find(str(ONE_SHOT)), None)
    slide = next(x for x in slides_of(talk) if x.kind == "answer")
    console, output = terminal(lang)
    present._show_page(talk, Page("reveal", 0), Position("", 0, {}), console)
    page = "".join(output.getvalue().split())
    assert any(row.is_cited for row in slide.evidence)
    for row in slide.evidence:
        what = row.what[0 if lang == "en" else -1]
        cells = f"{'→' if row.is_cited else ''} {row.time} {row.who} {what}"
        assert "".join(cells.split()) in page


def test_evidence_counts_every_row_beyond_its_limit() -> None:
    talk = prepare_talk(library.find("paused-holder"), None)
    for step in talk.exercise.steps:
        for question in step.questions:
            slides = StepSlides(talk, step)
            whole = [row for row in slides.rows(question, 1000) if row.time]
            last_rows = [row.what[0] for row in slides.rows(question, 1)[-2:]]
            if len(whole) > 1:
                assert wording("page.slides.more", count=len(whole) - 1) in last_rows


def test_crowded_answer_page_keeps_the_cited_evidence() -> None:
    talk = prepare_talk(library.find(str(ONE_SHOT)), None)
    hands = {"twice/told": {str(answer): 1 for answer in range(12)}}
    console, output = terminal()
    present._show_page(talk, Page("reveal", 0), Position("", 0, hands), console)
    lines = output.getvalue().splitlines()
    assert len(lines) <= ROWS - 3  # a gap, a remark and the prompt follow
    assert any(line.startswith("  → ") for line in lines)


def test_hint_for_resuming_repeats_the_folder_and_the_variant(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    name, variant = next(pair for pair in all_variants() if pair[1])
    folder = Path("Ann's $class")
    monkeypatch.chdir(tmp_path)
    folder.mkdir()
    monkeypatch.setattr("sys.stdin", io.StringIO("q\n"))
    console, output = terminal()
    present.present(name, variant, folder, console, again=True)
    hint = re.findall(
        r"labctl ex present (.*?)(?:  |$)", output.getvalue(), re.MULTILINE
    )[-1]
    assert shlex.split(hint) == [name, "--variant", variant, "--from", str(folder)]
