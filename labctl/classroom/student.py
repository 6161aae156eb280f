"""The student's commands: start, predict, check, hint, next, submit."""

import difflib
from collections.abc import Callable, Container, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from labctl.classroom.attempts import attempt, earlier_work, partners, submission
from labctl.classroom.attempts.attempt import Attempt, StartOptions
from labctl.classroom.attempts.checklist import (
    answer_text,
    evidence_of,
    show_marks,
    show_total,
    shows_evidence,
    total_of,
)
from labctl.classroom.attempts.earned import reporting_loss, settled_marks
from labctl.classroom.attempts.feedback import (
    answer_command,
    duration_of,
    for_lab,
    offer_hint,
    print_commands,
    print_text,
    repair_commands,
    show_cause,
    show_commands,
    show_obstacle,
    show_question,
    show_repair,
    show_step,
    show_task,
    show_title,
)
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.attempts.pending import as_pending, without_early_verdicts
from labctl.classroom.attempts.student_name import remember_name
from labctl.classroom.exercises import library
from labctl.classroom.exercises.course import CHAPTER_OF, next_exercise
from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
    Exercise,
    Question,
    Step,
    seed_of,
    split_commands,
)
from labctl.classroom.exercises.names import public_name
from labctl.classroom.journal import (
    HintTaken,
    PredictionLocked,
    SolutionShown,
    StepBegan,
    events_of,
    is_paused,
)
from labctl.classroom.levels import terminal as levels
from labctl.classroom.scoring import answers
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import Marks, split
from labctl.classroom.scoring.moments import numbers
from labctl.classroom.scoring.verdicts import is_action
from labctl.console import theme
from labctl.console.console import Console
from labctl.console.content import Content, Styled
from labctl.errors import ASKED_FALSE, CONFLICT, DONE, NO_MATCH, USAGE, LabError
from labctl.events.lab_events import LabOpened
from labctl.i18n.quoting import lab_option
from labctl.i18n.text import Text
from labctl.lab.open_lab import open_lab
from labctl.lab.runs import current_recording
from labctl.system.outputs import refuse_overwriting_input
from node.events import Record


def ls(console: Console) -> None:
    """List the exercises, easiest first, with the student's progress."""
    attempts = attempt.stored_attempts()
    finished = _finished_ids(attempts, console)
    exercises = _all_exercises()
    counts = {
        "finished": sum(x.id in finished for x in exercises),
        "all": len(exercises),
    }
    console.heading(Text("ex.ls.head", counts))
    rows = [
        _row_of(exercise, attempts.get(exercise.id), finished, console)
        for exercise in exercises
    ]
    console.table(rows, shortened="title", headings=False)
    for exercise in exercises:
        for variant in exercise.variants:
            params = {"name": exercise.public_name, "id": variant.id}
            params["title"] = variant.title.render(console.lang, {})
            console.note(Text("ex.ls.variant", params))
    levels.show_map(finished, console)
    recommended = _recommendation(exercises, attempts, finished)
    console.suggest(recommended, *levels.recommendations(finished))


def _all_exercises() -> list[Exercise]:
    paths = [*library.files(), *library.code_files()]
    return [library.find(str(path)) for path in paths]


def _row_of(
    exercise: Exercise, active: Attempt | None, finished: set[str], console: Console
) -> dict[str, Content]:
    """Return an exercise's row, which ends in its points, or else its duration."""
    mark = theme.Mark.NONE
    progress: Content = Styled(duration_of(exercise), theme.NOTE)
    if active and exercise.id in finished:
        marks = _final_marks(active, console)
        points = {"score": f"{marks.score:g}", "most": f"{marks.max_score:g}"}
        mark, progress = theme.Mark.GOOD, Text("ex.points", points)
    elif active:
        mark, progress = theme.Mark.PENDING, Text("ex.ls.begun")
    return {
        "name": [Styled(mark.glyph, mark.role), " ", exercise.public_name],
        "title": exercise.title.render(console.lang, {}),
        "progress": progress,
    }


def _final_marks(active: Attempt, console: Console) -> Marks:
    """Return a solved exercise's marks, and finish its last step if that is open."""
    if attempt.is_complete(active):
        marks, _ = attempt.marks(active, console)
        return marks
    with attempt.locked("ex ls"):
        marks, _ = settled_marks(attempt.reread(active), console)
    return marks


def _finished_ids(attempts: Mapping[str, Attempt], console: Console) -> set[str]:
    """Return the exercises whose last step is done, even if `ex check` was not run."""
    finished = set()
    for name, active in attempts.items():
        last = active.exercise.steps[-1]
        with suppress(LabError):  # an unreadable lab must not hide the other exercises
            if attempt.is_complete(active) or (
                attempt.step_of(active) is last
                and attempt.marks(active, console)[0].is_done(last)
            ):
                finished.add(name)
    return finished


def _recommendation(
    exercises: Sequence[Exercise],
    stored: Container[str],
    finished: set[str],
    after: str = "",
) -> Text:
    """Offer the next exercise, and name the chapter that prepares for it."""
    exercise = next_exercise(exercises, stored, finished, after)
    if exercise is None:
        return Text("ex.ls.all-finished")
    if exercise.id in stored:
        return Text("ex.ls.next.unfinished", {"id": exercise.public_name})
    if chapter := CHAPTER_OF.get(exercise.id):
        is_same = chapter == CHAPTER_OF.get(after)
        key = "ex.ls.next.same-chapter" if is_same else "ex.ls.next.chapter"
        return Text(key, {"id": exercise.public_name, "chapter": chapter})
    return Text("ex.ls.next", {"id": exercise.public_name})


def _show_ending(active: Attempt, marks: Marks, console: Console) -> None:
    """Print the points after the last step, and offer the next exercise."""
    exercise = active.exercise
    params = {"id": exercise.public_name, "total": total_of(marks)}
    is_complete = attempt.is_complete(active)
    if is_complete:
        console.result(
            _mark_of(marks.score, marks.max_score), Text("ex.after.last", params)
        )
    else:
        console.result(theme.Mark.NONE, Text("ex.after.skipped", params))
    if active.lab_is_up and not exercise.tracks:
        console.note(Text("ex.after.down", {"lab": lab_option(active.lab)}))
    steps = [Text("ex.after.code" if exercise.tracks else "ex.after.submit")]
    if is_complete or exercise.tracks:
        attempts = attempt.stored_attempts()
        finished = _finished_ids(attempts, console) | {exercise.id}
        if exercise.puzzle:
            steps += levels.recommendations(finished)
        else:
            steps.append(
                _recommendation(_all_exercises(), attempts, finished, exercise.id)
            )
    console.suggest(*steps)


def _mark_of(score: float, max_score: float) -> theme.Mark:
    """Return a tick for full points; fewer are no failure, so they get no cross."""
    return theme.Mark.GOOD if score == max_score else theme.Mark.NONE


def show(name: str, variant: str, console: Console) -> None:
    """Describe an exercise; without a name, show the current step."""
    if not name:
        active, step, marks, _ = attempt.current_state(console)
        show_step(active, step, marks.variables, console)
        return
    exercise = library.find(name, variant)
    show_title(exercise, console)
    variables = exercise.variables_for(seed_of(DEFAULT_STUDENT, exercise.id))
    variables["files"] = attempt.files_folder(exercise)
    for number, step in enumerate(exercise.steps, start=1):  # an id may be a spoiler
        console.heading(Text("ex.show.step", {"number": number}))
        print_text(console, step.say, variables)
    console.gap()
    if exercise.concepts:
        console.field(
            "terms", Text("ex.show.concepts", {"terms": tuple(exercise.concepts)})
        )
    if exercise.requires:
        console.field("requires", ", ".join(map(public_name, exercise.requires)))
    console.suggest(Text("ex.ls.next", {"id": exercise.public_name}))


def start(
    options: StartOptions, console: Console, perform: Callable[[Sequence[str]], None]
) -> None:
    """Start an exercise, or resume it at its current step."""
    options = options._replace(name=attempt.exercise_name(options.name))
    if options.again:
        earlier_work.keep_attempt(library.find(options.name).id, console)
    active, is_new = attempt.begin(options)
    _note_if_outdated(active, console)
    if options.student and active.student != DEFAULT_STUDENT:
        remember_name(attempt.classroom(), active.student)
    if active.exercise.puzzle:
        with reporting_loss(active, console):
            levels.set_up(active, perform, console)
        if active.exercise.puzzle.was_solution_seen:
            console.warning(Text("level.solution-seen"))
    elif attempt.is_complete(active) and not active.exercise.tracks:
        _print_already_finished(active, options.name, console)
        return
    if not is_new:
        console.note(Text("ex.resumed", {"student": active.student}))
    elif not options.student and active.student != DEFAULT_STUDENT:
        console.note(Text("ex.same-name", {"student": active.student}))
    marks, records = attempt.marks(active, console)
    if attempt.can_reseed(active) and library.has_cases(options.name):
        console.note(Text("ex.common"))
    if is_new and active.lab_is_up and active.exercise.steps[0].starts_lab:
        console.warning(Text("ex.lab-is-up", {"name": active.lab}))
    _show_progress(active, marks, records, console)


def _note_if_outdated(active: Attempt, console: Console) -> None:
    if active.is_outdated:
        name = active.path or active.exercise.public_name
        console.warning(Text("ex.outdated", {"id": name}))


def _show_progress(
    active: Attempt, marks: Marks, records: Sequence[Record], console: Console
) -> None:
    """Print the current step with what is left to do in it."""
    step = attempt.step_of(active)
    window = split(active.exercise, records)[step.id]
    seeks_goal = step.is_goal and not marks.is_done(step)
    has_acted = any(map(is_action, window.records))
    if step.puzzle or step.track or seeks_goal or not has_acted:
        show_step(active, step, marks.variables, console)
        return
    show_title(active.exercise, console, step)
    print_text(console, step.say, marks.variables)
    if marks.is_done(step):
        attempt.finish(active, step, records)
        console.result(theme.Mark.GOOD, Text("ex.step-done"))
        console.suggest(Text("ex.after.next"))
        return
    has_lab = attempt.has_lab(active, console)
    blocker = find_obstacle(step, window, marks, has_lab=has_lab)
    if blocker.is_on_track:
        show_commands(active, step, repair_commands(active, blocker), console)
    else:
        show_obstacle(active, blocker, console)


def _print_already_finished(active: Attempt, name: str, console: Console) -> None:
    console.result(
        theme.Mark.GOOD, Text("ex.finished", {"id": active.exercise.public_name})
    )
    if not active.origin.personal and library.has_cases(name):
        student = "NAME" if active.student == DEFAULT_STUDENT else active.student
        again = Text("ex.finished.common", {"id": name, "student": student})
    else:
        again = Text("ex.finished.again", {"id": name})
    console.suggest(Text("ex.offer.check"), again)


def predict(entry: str, name: str, console: Console) -> int:
    """Record a prediction; it scores only if the step has had no action yet."""
    active, step, marks, records = attempt.current_state(console)
    question = _select_question(active, step, name)
    prompt = question.ask.render(console.lang, marks.variables)
    params: dict[str, object] = {"ask": prompt}
    for prediction in events_of(PredictionLocked, attempt.journal_of_step(active)):
        if prediction.question == question.id:
            params["said"] = answer_text(
                question, prediction.answer, console.lang, marks.variables
            )
            console.result(theme.Mark.WARNING, Text("ex.locked.already", params))
            return DONE if prediction.answer == entry.strip() else ASKED_FALSE
    sids = step.started_sids or _server_ids(records)
    try:
        answer = answers.normalize(question.filled(marks.variables), entry, sids)
    except answers.InvalidAnswer as error:
        show_question(step, question, marks.variables, console)
        params |= {"said": str(error), "form": answer_command(step, question)}
        params["nodes"] = sids
        nodes = sids and question.kind in ("node", "nodes")
        hint = Text("ex.no-answer.nodes" if nodes else "ex.no-answer.hint", params)
        key = "ex.no-answer" if entry else "ex.nothing-said"
        raise LabError(Text(key, params), hint, USAGE) from None
    attempt.note(active, PredictionLocked(step.id, question.id, answer, ""))
    tries = split(active.exercise, records)[step.id].tries
    is_late = any(is_action(record) for record in tries)
    params["said"] = answer_text(question, answer, console.lang, marks.variables)
    if is_late:
        console.result(theme.Mark.WARNING, Text("ex.locked.late", params))
    else:
        console.result(theme.Mark.NONE, Text("ex.locked", params))
    console.note(prompt)
    open_questions = attempt.unanswered(active, step)
    if open_questions:
        show_question(step, open_questions[0], marks.variables, console)
    elif step.is_goal or not is_late:
        show_task(active, step, marks.variables, console)
    else:
        console.suggest(Text("ex.offer.check"))
    return DONE


def check(console: Console) -> int:
    """Report the step's progress from the recording; exit 1 if it is not done."""
    active, step, marks, records = attempt.current_state(console)
    window = split(active.exercise, records)[step.id]
    blocker = None
    is_playable_level = step.puzzle and not window.was_upgraded(step)
    if not is_playable_level and not marks.is_done(step):
        has_lab = attempt.has_lab(active, console)
        blocker = find_obstacle(step, window, marks, has_lab=has_lab)
    if console.prints_json:
        _print_document(active, marks, blocker, console)
    is_done = marks.is_done(step)
    marks = without_early_verdicts(marks, step)
    step_marks = as_pending(step, marks.of(step.id), blocker)
    open_questions = []
    if not any(map(is_action, window.tries)):
        open_questions = attempt.unanswered(active, step)
    if open_questions:  # the checks' labels and the replies would give answers away
        step_marks = []
    _note_if_outdated(active, console)
    show_title(active.exercise, console, step)
    _show_checklist(active, step_marks, marks, records, console)
    if is_done:
        attempt.finish(active, step, records)
        attempt.set_reviewed(active)
        _show_explanation(step, marks, console)
        _show_step_result(active, step, marks, console)
        return DONE
    if open_questions:
        show_question(step, open_questions[0], marks.variables, console)
    if open_questions and (blocker is None or blocker.is_on_track):
        # Offered as a repair, the commands would be run before the prediction.
        show_task(active, step, marks.variables, console)
    else:
        _show_what_is_left(active, marks, blocker, console)
    return ASKED_FALSE


def _show_what_is_left(
    active: Attempt, marks: Marks, blocker: Obstacle | None, console: Console
) -> None:
    """End the screen of an unfinished step; a playable level has no obstacle."""
    if blocker:
        show_cause(active, blocker, console)
        show_total(marks, console)
        show_repair(active, blocker, console)
    else:
        console.result(theme.Mark.WARNING, Text("level.not-reached"))
        show_total(marks, console)
        console.note(Text("level.how"))
        console.suggest(Text("ex.offer.show"))
    offer_hint(active, attempt.step_of(active), console)


def _show_checklist(
    active: Attempt,
    lines: Sequence[Mark],
    marks: Marks,
    records: Sequence[Record],
    console: Console,
) -> None:
    evidence = evidence_of(lines, records, _event_numbers(active, console), console)
    show_marks(lines, marks, evidence, console)
    if not evidence or all(mark.passed is None for mark in lines):
        return
    if not shows_evidence(console):
        console.note(Text("ex.evidence.more"))
    elif any(item.name for item in evidence.values()):
        console.note(Text("ex.evidence.how", {"lab": lab_option(active.lab)}))


def _show_explanation(step: Step, marks: Marks, console: Console) -> None:
    console.gap()
    print_text(console, step.explanation(marks.variables), marks.variables)


def _show_step_result(
    active: Attempt, step: Step, marks: Marks, console: Console
) -> None:
    """Print the points of a finished step, and what follows it."""
    steps = active.exercise.steps
    if step is steps[-1]:
        _show_ending(active, marks, console)
        return
    score = sum(mark.score for mark in marks.of(step.id))
    most = sum(mark.max_score for mark in marks.of(step.id))
    params = {
        "number": steps.index(step) + 1,
        "score": f"{score:g}",
        "most": f"{most:g}",
    }
    console.result(_mark_of(score, most), Text("ex.sum.step", params))
    show_total(marks, console)
    console.suggest(Text("ex.after.next"))


def _print_document(
    active: Attempt, marks: Marks, blocker: Obstacle | None, console: Console
) -> None:
    from labctl.classroom.reports.documents import document

    report = document(marks, active.student)
    if blocker:
        report["blocked"] = {
            "key": blocker.cause.key.removeprefix("blocked."),
            "cause": console.text(blocker.cause),
            "repair": repair_commands(active, blocker),
            "left_scenario_with": blocker.left_with,
        }
    console.document(report)


def advance(console: Console, *, skip: bool) -> int:
    """Go to the next step, once this one is done or skipped."""
    active, step, marks, records = attempt.current_state(console)
    if not (skip or marks.is_done(step)):
        check(console)
        raise LabError.of("ex.not-done", ASKED_FALSE)
    if not attempt.is_finished(active.journal) or active.unreviewed_step == step.id:
        _show_verdicts(step, without_early_verdicts(marks, step), console)
    if marks.is_done(step):
        attempt.finish(active, step, records)
        attempt.set_reviewed(active)
    next_index = active.exercise.steps.index(step) + 1
    if next_index == len(active.exercise.steps):
        _show_ending(active, marks, console)
        return DONE
    next_step = active.exercise.steps[next_index]
    attempt.note(active, StepBegan(active.exercise.id, next_step.id, ""))
    show_step(active, next_step, marks.variables, console)
    return DONE


def _show_verdicts(step: Step, marks: Marks, console: Console) -> None:
    """Print how the step's predictions turned out and, if it is done, why."""
    verdicts = marks.verdicts(step.id)
    if not verdicts:
        return
    show_title(marks.exercise, console, step)
    show_marks(verdicts, marks, {}, console)
    if marks.is_done(step):
        _show_explanation(step, marks, console)


def hint(console: Console) -> None:
    """Show the step's next hint; it costs points until the step is solved."""
    active, step, marks, records = attempt.current_state(console)
    count = attempt.hints_taken(active)
    if count == len(step.hints):
        console.result(theme.Mark.NONE, Text("ex.hint.none"))
        return
    new_hint = step.hints[count]
    if attempt.is_solved(active, marks):  # the points were earned without the hint
        attempt.finish(active, step, records)
    free = attempt.is_finished(active.journal)
    attempt.note(active, HintTaken(step.id, count + 1, ""))
    params = {"number": count + 1, "all": len(step.hints), "cost": f"{new_hint.cost:g}"}
    key = "ex.hint" if new_hint.cost else "ex.hint.no-cost"
    console.heading(Text("ex.hint.free" if free else key, params))
    print_text(console, new_hint.text, marks.variables)
    console.suggest(Text("ex.offer.show"))


def solve(console: Console, *, sure: bool) -> None:
    """Show the step's solution; a prediction after that scores nothing."""
    active, step, marks, records = attempt.current_state(console)
    if not events_of(SolutionShown, attempt.journal_of_step(active)):
        if step.puzzle:
            is_solved = marks.is_done(step)
            levels.confirm_solution(
                step.puzzle, console, is_solved=is_solved, sure=sure
            )
            if is_solved:  # the points were earned without the solution
                attempt.finish(active, step, records)
        elif attempt.unanswered(active, step) and not (
            sure or console.confirm(Text("ex.solve.sure"))
        ):
            raise LabError.of("ex.solve.predict", CONFLICT, hint="ex.solve.hint")
        attempt.note(active, SolutionShown(step.id, ""))
    solution = split_commands(step.solution, marks.variables)
    lines = [for_lab(active.exercise, command, active.lab) for command in solution]
    print_commands(console, "ex.solve", lines)
    _show_explanation(step, marks, console)


def submit(
    destination: Path | None,
    console: Console,
    student: str = "",
    partner_names: Sequence[str] | None = None,
) -> int:
    """Write the attempt to a submission file; by default its partners stay the same."""
    active = attempt.current()
    exercise = active.exercise
    refuse_overwriting_input(destination, library.source_files(exercise))
    names = partners.parse_partners(partner_names or (), student or active.student)
    attempt.set_student(active, student)
    if partner_names is not None:
        partners.remember_partners(active, names)
    _, records = settled_marks(active, console)
    name = submission.file_name(exercise.id, active.student)
    path = destination or Path(name)
    if path.is_dir():
        path = earlier_work.unused_path(path / name, active)
    content, marks = _verified_submission(active, records, console.page_lang)
    earlier_work.keep_submission(path, active, marks, console)
    submission.save(path, content)
    console.result(theme.Mark.GOOD, Text("ex.submitted", {"path": path}))
    show_total(marks, console)
    if names := partners.partners_of(active):
        console.field("partners", Text("ex.partners", {"names": names}))
    if active.student == DEFAULT_STUDENT:
        console.warning(Text("ex.unnamed"))
    if not marks.is_done(exercise.steps[-1]):
        console.warning(Text("ex.unfinished"))
    return DONE


def _verified_submission(
    active: Attempt, records: list[Record], lang: str
) -> tuple[bytes, Marks]:
    """Return the submission file's content, and the marks that the teacher will see."""
    from labctl.classroom.grader.grading import verify  # only `ex submit` needs it

    exercise = active.exercise
    try:
        content = submission.pack(earlier_work.submission_of(active, records, lang))
    except submission.Refused as refused:
        raise LabError(refused.why, Text("ex.submit.hint"), CONFLICT) from None
    try:
        return content, verify(content, exercise)
    except submission.Refused as refused:
        raise LabError.of(
            "ex.submit.invalid",
            CONFLICT,
            why=refused.why,
            folder=active.folder,
            id=active.path or exercise.public_name,
        ) from None


def _select_question(active: Attempt, step: Step, name: str) -> Question:
    """Return the named question, or else the next unanswered one."""
    if not step.questions:
        raise LabError(Text("ex.no-questions"), Text("ex.offer.show"), NO_MATCH)
    if not name:
        unanswered = attempt.unanswered(active, step)
        return unanswered[0] if unanswered else step.questions[-1]
    for question in step.questions:
        if question.id == name:
            return question
    question_ids = [question.id for question in step.questions]
    similar = difflib.get_close_matches(name, question_ids, 1, 0.6) or question_ids
    hint = "ex.no-such-question.hint"
    raise LabError.of("ex.no-question", NO_MATCH, hint, name=name, known=tuple(similar))


def _server_ids(records: list[Record]) -> tuple[int, ...]:
    open_events = events_of(LabOpened, records)
    return open_events[-1].voters + open_events[-1].observers if open_events else ()


def _event_numbers(active: Attempt, console: Console) -> dict[str, int]:
    """Return the event numbers that `labctl why --event` accepts."""
    if not active.lab_is_up or is_paused(active.journal):
        return {}
    return numbers(current_recording(open_lab(active.lab, console)).records)
