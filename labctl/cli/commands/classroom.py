"""Commands for students and teachers."""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Annotated

import typer

from labctl.base.console.theme import Mark
from labctl.base.errors import ASKED_FALSE, DONE, USAGE, LabError
from labctl.cli.commands import completers
from labctl.cli.commands.common import TEXT_RE, BasePort, OutputFile, WebPort, format_of
from labctl.core.execution.context import Context
from labctl.core.execution.declaration import Command, command
from labctl.core.execution.params import Traits
from labctl.core.files.home import has_started_exercise

GRADE_FORMATS = tuple(
    "text json junit csv html markdown gradescope github nbgrader moodle canvas".split()
)
Variant = Annotated[str, typer.Option(metavar="NAME")]
ExerciseId = Annotated[
    str, typer.Argument(metavar="ID"), Traits(complete=completers.exercises)
]


def record_in_attempt(ctx: Context, run: Callable[[], int]) -> int:
    """Run a command; one that changes a lab is part of the student's attempt if any."""
    is_repeated = ctx.caller.replaying or ctx.caller.restoring
    if not ctx.command.changes_lab or is_repeated or not has_started_exercise():
        return run()
    from labctl.cli.commands.attempts import run_for_attempt

    return run_for_attempt(ctx, run)


def lock_attempt(ctx: Context, run: Callable[[], int]) -> int:
    """Run a command; with `locks_attempt`, no other one can change the attempt."""
    if not ctx.command.locks_attempt:
        return run()
    from labctl.classroom.attempts.storage import locked

    with locked(ctx.command.name):
        return run()


@command("labctl play", topic="learn", learning=1, json=False)
def play(
    ctx: Context,
    answer: Annotated[str, typer.Option(metavar="NODE")] = "",
    base_port: BasePort = None,
) -> None:
    """Give a five-minute tour in a temporary lab."""
    from labctl.classroom.play import play

    play(answer, base_port, ctx.console)


def _upgrade_if_simulated(ctx: Context) -> None:
    from labctl.core.runtimes.sim_script import simulated

    if simulated(ctx.folder):
        from labctl.core.execution.simulated import try_upgrade_lab

        try_upgrade_lab(ctx)


def ex_guide(ctx: Context) -> int:
    """Do whatever comes next in the exercises."""
    from labctl.classroom.guide import Guide
    from labctl.cli.commands.attempts import run_silently

    _upgrade_if_simulated(ctx)
    return Guide(ctx.lab, ctx.console, partial(run_silently, ctx)).run()


EX_GROUP = Command(
    name="ex", example="labctl ex", topic="learn", learning=3, guide=ex_guide
)


@command("labctl ex ls", name="ex ls")
def ex_ls(ctx: Context) -> None:
    """List the exercises."""
    from labctl.classroom import listing

    listing.ls(ctx.console)


@command("labctl ex show", name="ex show", page_args=())
def ex_show(
    ctx: Context,
    name: Annotated[
        str, typer.Argument(metavar="[ID]"), Traits(complete=completers.exercises)
    ] = "",
    variant: Variant = "",
) -> None:
    """Show an exercise, or the current step."""
    from labctl.classroom import student

    if not name:  # the step's commands depend on the lab
        _upgrade_if_simulated(ctx)
    student.show(name, variant, ctx.console)


@command("labctl ex start start-order", name="ex start", locks_attempt=True)
def ex_start(
    ctx: Context,
    name: ExerciseId,
    variant: Variant = "",
    student_name: Annotated[
        str, typer.Option("--student", envvar="LABCTL_STUDENT")
    ] = "",
    again: bool = False,
    seed: Annotated[int | None, typer.Option(min=0, max=2**31)] = None,
) -> None:
    """Start or resume an exercise."""
    from labctl.classroom import student
    from labctl.classroom.attempts.starting import StartOptions
    from labctl.classroom.levels.terminal import confirm_lab_replacement
    from labctl.cli.commands.attempts import run_silently

    sure = ctx.options.yes
    confirm_lab_replacement(name, ctx.lab, ctx.console, sure=sure)
    options = StartOptions(name, variant, student_name, ctx.lab, again, seed)
    student.start(options, ctx.console, partial(run_silently, ctx), sure=sure)


@command("labctl ex look", name="ex look")
def ex_look(ctx: Context) -> None:
    """Show the step's logs, or its simulated run."""
    from labctl.classroom.attempts import exhibit

    exhibit.show_exhibit(ctx.console)


@command(
    "labctl ex predict 3", name="ex predict", page_args=(TEXT_RE,), locks_attempt=True
)
def ex_predict(
    ctx: Context,
    answer: Annotated[str, typer.Argument()] = "",
    question: Annotated[str, typer.Option(metavar="NAME")] = "",
) -> int:
    """Record a prediction, which cannot be changed afterwards."""
    from labctl.classroom import student

    return student.predict(answer, question, ctx.console)


@command("labctl ex claim 1", name="ex claim", locks_attempt=True)
def ex_claim(ctx: Context, reason: Annotated[str, typer.Argument()] = "") -> int:
    """Claim that a level's goal is impossible, and choose the reason."""
    from labctl.classroom.levels.terminal import claim_impossible

    return claim_impossible(reason, ctx.console)


@command("labctl ex reveal", name="ex reveal", locks_attempt=True)
def ex_reveal(ctx: Context) -> None:
    """Explain the logs or simulated run that `ex look` shows."""
    from labctl.classroom.attempts import exhibit

    exhibit.reveal_exhibit(ctx.console, sure=ctx.options.yes)


@command("labctl ex check", name="ex check", page_args=(), locks_attempt=True)
def ex_check(ctx: Context) -> int:
    """Compare the predictions with the recording; exit 1 if the step is not done."""
    from labctl.classroom import student

    return student.check(ctx.console)


@command("labctl ex hint", name="ex hint", page_args=(), locks_attempt=True)
def ex_hint(ctx: Context) -> None:
    """Show the next hint."""
    from labctl.classroom import student

    student.hint(ctx.console)


@command("labctl ex retry", name="ex retry", locks_attempt=True)
def ex_retry(ctx: Context) -> None:
    """Restart the step in a rebuilt lab, keeping the recorded predictions."""
    from labctl.classroom import student
    from labctl.classroom.attempts.retry import rebuild_step
    from labctl.cli.commands.attempts import run_silently

    rebuild_step(partial(run_silently, ctx), ctx.console, sure=ctx.options.yes)
    student.show_current_step(ctx.console)


@command("labctl ex next", name="ex next", page_args=(), locks_attempt=True)
def ex_next(ctx: Context, skip: bool = False) -> int:
    """Go to the next step."""
    from labctl.classroom import student

    return student.advance(ctx.console, skip=skip)


@command("labctl ex leave", name="ex leave", locks_attempt=True)
def ex_leave(ctx: Context) -> None:
    """Leave the exercise, keeping the work."""
    from labctl.classroom.attempts import storage

    ctx.console.result(Mark.GOOD, storage.leave())


@command("labctl ex solve", name="ex solve", locks_attempt=True)
def ex_solve(ctx: Context) -> None:
    """Show the solution of the step."""
    from labctl.classroom import student

    student.solve(ctx.console, sure=ctx.options.yes)


@command("labctl ex submit", name="ex submit", locks_attempt=True)
def ex_submit(
    ctx: Context,
    file: OutputFile = None,
    student_name: Annotated[str, typer.Option("--student", metavar="NAME")] = "",
    partner: Annotated[list[str] | None, typer.Option(metavar="NAME")] = None,
) -> int:
    """Write the attempt to a file that can be graded."""
    from labctl.classroom.handing_in import submit

    if file and _names_folder(ctx, file):
        file.mkdir(parents=True, exist_ok=True)
    return submit(file, ctx.console, student_name, partner)


@command(
    "labctl ex present kill-leader --web",
    name="ex present",
    needs_machine=lambda values: values["web"],
)
def ex_present(
    ctx: Context,
    name: ExerciseId,
    variant: Variant = "",
    folder: Annotated[Path | None, typer.Option("--from", metavar="FOLDER")] = None,
    again: bool = False,
    web: bool = False,
    host: str = "127.0.0.1",
    port: WebPort = 0,
    file: OutputFile = None,
) -> None:
    """Present an exercise to a class."""
    from labctl.classroom.exercises.folders import is_lesson
    from labctl.classroom.projector import show
    from labctl.classroom.projector.present import present

    if file:
        ctx.refuse_options("slides.file-only", "web", "host", "port", "folder")
        show.write(show.prepare(name, variant, None), file, ctx.console)
    elif ctx.wants_json:
        raise LabError.of("json.interactive", USAGE, command="ex present")
    elif web or is_lesson(name) or ctx.given_flags("host", "port"):
        slides = show.prepare(name, variant, folder)
        show.serve(slides, host, port, ctx.console, again=again)
    else:
        present(name, variant, folder, ctx.console, again=again)


@command("labctl ex new my-first", name="ex new")
def ex_new(ctx: Context, name: Annotated[str, typer.Argument()]) -> None:
    """Write a small exercise as a template."""
    from labctl.classroom.exercises import template

    template.new(name, ctx.console)


@command(
    "labctl ex lint my-first.yaml",
    name="ex lint",
    needs_machine=lambda values: values["real"],
)
def ex_lint(
    ctx: Context,
    names: Annotated[
        list[str] | None,
        typer.Argument(metavar="[ID|FILE]…"),
        Traits(complete=completers.exercises),
    ] = None,
    seeds: Annotated[int, typer.Option(min=1, max=1000)] = 3,
    real: bool = False,
) -> int:
    """Verify that exercises can be solved and are graded as they specify."""
    from labctl.classroom.lint.lint import lint_all

    passed = lint_all(names or [], seeds, ctx.console, real=real)
    return DONE if passed else ASKED_FALSE


@command(
    "labctl grade submissions/ --format csv",
    topic="learn",
    needs_machine=lambda values: values["run_code"],
)
def grade(
    ctx: Context,
    paths: Annotated[
        list[Path] | None, typer.Argument(metavar="[FILE|FOLDER]…")
    ] = None,
    file_format: Annotated[
        str, typer.Option("--format", "-f"), Traits(complete=GRADE_FORMATS)
    ] = "text",
    file: OutputFile = None,
    only: Annotated[str, typer.Option(metavar="STEP/CHECK")] = "",
    rerun: bool = False,
    seed: Annotated[int | None, typer.Option(min=0)] = None,
    run_code: bool = False,
    roster: Annotated[Path | None, typer.Option(metavar="FILE")] = None,
    as_json: Annotated[bool, typer.Option("--json")] = False,
    accept: Annotated[list[str] | None, typer.Option(metavar="COPY")] = None,
    regrade: bool = False,
    results: Annotated[Path | None, typer.Option(metavar="FOLDER")] = None,
) -> int:
    """Grade submissions by their recordings."""
    import secrets

    from labctl.classroom import teacher

    paths = paths or []
    if not (paths or results):
        raise LabError.of("grade.what", USAGE)
    folder = None
    if file and _names_folder(ctx, file):
        folder, file = file, None
    if as_json:
        ctx.refuse_options("json.and-format", "file_format")
        file_format = "json"
    elif not roster and not ctx.given_flags("file_format"):
        if file:
            file_format = format_of(ctx, file, GRADE_FORMATS)
        elif folder:
            file_format = "html"
    if rerun and seed is None:
        seed = secrets.randbelow(1 << 31)
    options = teacher.GradeOptions(
        file_format, file, seed, roster, run_code, regrade, accept or (), folder
    )
    options = options._replace(
        sure=ctx.options.yes, words=ctx.invocation.words, results=results
    )
    if not only:
        return teacher.grade_all(paths, options, ctx.console)
    is_report = file or folder or roster or file_format != teacher.TEXT_FORMAT
    if is_report or accept or results or len(paths) > 1:
        raise LabError.of("grade.only.alone", USAGE)
    return teacher.report_check(paths[0], only, options, ctx.console)


def _names_folder(ctx: Context, output: Path) -> bool:
    """Return whether the output is a folder; a `Path` has lost its final slash."""
    as_typed = "".join(ctx.invocation.given["file"])
    return as_typed.endswith(("/", os.sep)) or output.is_dir()
