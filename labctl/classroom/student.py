"""The student's commands: start, predict, check, hint, next, submit."""

import difflib
from collections.abc import Callable, Container, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from labctl.classroom.attempts import attempt, earlier_work, partners, submission
from labctl.classroom.attempts.attempt import Attempt, StartOptions
from labctl.classroom.attempts.earned import reporting_loss, settled_marks
from labctl.classroom.attempts.feedback import (
    answer_command,
    evidence_of,
    for_lab,
    heading_params,
    hint_offer,
    print_commands,
    print_text,
    repair_commands,
    repeat_predictions,
    show_marks,
    show_obstacle,
    show_question,
    show_step,
    show_task,
    show_title,
    show_total,
)
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.attempts.pending import as_pending, without_early_verdicts
from labctl.classroom.attempts.student_name import remember_name
from labctl.classroom.exercises import library
from labctl.classroom.exercises.course import CHAPTER_OF, next_exercise
from labctl.classroom.exercises.exercise import (
    DEFAULT_STUDENT,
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
from labctl.console.console import Console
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
    for path in [*library.files(), *library.code_files()]:
        exercise = library.find(str(path))
        params = heading_params(exercise, console.lang)
        key = "ex.ls.begun" if exercise.id in attempts else "ex.ls"
        if exercise.id in finished:
            marks = _final_marks(attempts[exercise.id], console)
            params |= {"score": f"{marks.score:g}", "most": f"{marks.max_score:g}"}
            key = "ex.ls.finished"
        console.print(Text(key, params))
        for variant in exercise.variants:
            title = variant.title.render(console.lang, {})
            console.print(Text("ex.ls.variant", {"id": variant.id, "title": title}))
    levels.show_map(finished, console)
    _recommend(attempts, finished, console)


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


def _recommend(
    stored: Container[str], finished: set[str], console: Console, after: str = ""
) -> None:
    """Offer the next exercise, and name the chapter that prepares for it."""
    paths = [*library.files(), *library.code_files()]
    exercises = [library.find(str(path)) for path in paths]
    exercise = next_exercise(exercises, stored, finished, after)
    if exercise is None:
        console.print(Text("ex.ls.all-finished"))
    elif exercise.id in stored:
        console.print(Text("ex.ls.next.unfinished", {"id": exercise.public_name}))
    elif chapter := CHAPTER_OF.get(exercise.id):
        is_same = chapter == CHAPTER_OF.get(after)
        key = "ex.ls.next.same-chapter" if is_same else "ex.ls.next.chapter"
        console.print(Text(key, {"id": exercise.public_name, "chapter": chapter}))
    else:
        console.print(Text("ex.ls.next", {"id": exercise.public_name}))


def _print_closing_hints(active: Attempt, console: Console) -> None:
    params = {"id": active.exercise.public_name, "lab": lab_option(active.lab)}
    if active.exercise.tracks:
        console.print(Text("ex.after.code"))
        attempts = attempt.stored_attempts()
        finished = _finished_ids(attempts, console) | {active.exercise.id}
        _recommend(attempts, finished, console, active.exercise.id)
    elif attempt.is_complete(active):
        console.print(Text("ex.after.last", params))
        attempts = attempt.stored_attempts()
        finished = _finished_ids(attempts, console)
        if active.exercise.puzzle:
            levels.recommend_level(finished, console)
        else:
            _recommend(attempts, finished, console, active.exercise.id)
    else:
        console.print(Text("ex.after.skipped", params))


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
        params = {"number": number, "text": step.say.render(console.lang, variables)}
        console.print(Text("ex.show.step", params))
    concepts = {"terms": " · ".join(exercise.concepts), "id": exercise.public_name}
    console.print(
        Text("ex.show.concepts" if exercise.concepts else "ex.ls.next", concepts)
    )
    if exercise.requires:
        console.print(
            Text(
                "ex.show.requires", {"ids": tuple(map(public_name, exercise.requires))}
            )
        )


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
            console.print(Text("level.solution-seen"))
    elif attempt.is_complete(active) and not active.exercise.tracks:
        _print_already_finished(active, options.name, console)
        return
    if not is_new:
        console.print(Text("ex.resumed", {"student": active.student}))
    elif not options.student and active.student != DEFAULT_STUDENT:
        console.print(Text("ex.same-name", {"student": active.student}))
    marks, records = attempt.marks(active, console)
    if attempt.can_reseed(active) and library.has_cases(options.name):
        console.print(Text("ex.common", {"id": options.name}))
    if is_new and active.lab_is_up and active.exercise.steps[0].starts_lab:
        console.print(Text("ex.lab-is-up", {"name": active.lab}))
    _show_progress(active, marks, records, console)


def _note_if_outdated(active: Attempt, console: Console) -> None:
    if active.is_outdated:
        name = active.path or active.exercise.public_name
        console.print(Text("ex.outdated", {"id": name}))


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
        console.print(Text("ex.step-done"))
        console.print(Text("ex.after.next"))
        return
    has_lab = attempt.has_lab(active, console)
    blocker = find_obstacle(step, window, marks, has_lab=has_lab)
    if blocker.is_on_track:
        print_commands(console, "ex.do.now", repair_commands(active, blocker))
        console.print(Text("ex.then", {"hint": hint_offer(active, step)}))
    else:
        show_obstacle(active, blocker, console)


def _print_already_finished(active: Attempt, name: str, console: Console) -> None:
    console.print(Text("ex.finished", {"id": active.exercise.public_name}))
    if not active.origin.personal and library.has_cases(name):
        student = "NAME" if active.student == DEFAULT_STUDENT else active.student
        console.print(Text("ex.finished.common", {"id": name, "student": student}))
    else:
        console.print(Text("ex.finished.again", {"id": name}))


def predict(entry: str, name: str, console: Console) -> int:
    """Record a prediction; it scores only if the step has had no action yet."""
    active, step, marks, records = attempt.current_state(console)
    question = _select_question(active, step, name)
    params: dict[str, object] = {
        "ask": question.ask.render(console.lang, marks.variables)
    }
    for prediction in events_of(PredictionLocked, attempt.journal_of_step(active)):
        if prediction.question == question.id:
            params["said"] = question.shown(
                prediction.answer, console.lang, marks.variables
            )
            console.print(Text("ex.locked.already", params))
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
    params["said"] = question.shown(answer, console.lang, marks.variables)
    console.print(Text("ex.locked.late" if is_late else "ex.locked", params))
    open_questions = attempt.unanswered(active, step)
    if open_questions:
        show_question(step, open_questions[0], marks.variables, console)
    elif step.is_goal or not is_late:
        show_task(active, step, marks.variables, console)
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
    marks = without_early_verdicts(marks, step)
    step_marks = as_pending(step, marks.of(step.id), blocker)
    open_questions = []
    if not any(map(is_action, window.tries)):
        open_questions = attempt.unanswered(active, step)
    if open_questions:  # the checks' labels and the replies would give answers away
        step_marks = []
    _note_if_outdated(active, console)
    show_title(active.exercise, console, step)
    evidence = evidence_of(
        step_marks, records, _event_numbers(active, console), console
    )
    show_marks(step_marks, marks, evidence, console)
    if any(item.name.startswith("e") for item in evidence.values()):
        console.print(Text("ex.evidence.how", {"lab": lab_option(active.lab)}))
    if is_playable_level and not marks.is_done(step):
        for question in open_questions:
            show_question(step, question, marks.variables, console)
        console.print(Text("level.how"))
        return ASKED_FALSE
    if not blocker:
        attempt.finish(active, step, records)
        attempt.set_reviewed(active)
        print_text(
            console, step.explanation(marks.variables), marks.variables, "ex.explain"
        )
        repeat_predictions(step_marks, marks, console)
    _show_totals(marks, step_marks, console)
    if blocker:
        for question in open_questions:
            show_question(step, question, marks.variables, console)
        if open_questions and blocker.is_on_track:
            # Offered as a repair, the commands would be run before the prediction.
            show_task(active, step, marks.variables, console)
        else:
            show_obstacle(active, blocker, console)
            console.print(Text("ex.after.more", {"hint": hint_offer(active, step)}))
        return ASKED_FALSE
    _show_what_follows(active, step, console)
    return DONE


def _show_what_follows(active: Attempt, step: Step, console: Console) -> None:
    if step is active.exercise.steps[-1]:
        _print_closing_hints(active, console)
    else:
        console.print(Text("ex.after.next"))


def _show_totals(marks: Marks, step_marks: Sequence[Mark], console: Console) -> None:
    """Print the exercise's points, and those of the step if there are several."""
    show_total(marks, console)
    if len(marks.exercise.steps) > 1 and step_marks:
        step_total = {"score": f"{sum(mark.score for mark in step_marks):g}"}
        step_total["most"] = f"{sum(mark.max_score for mark in step_marks):g}"
        console.print(Text("ex.sum.step", step_total))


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
        show_total(marks, console)
        _print_closing_hints(active, console)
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
        explanation = step.explanation(marks.variables)
        print_text(console, explanation, marks.variables, "ex.explain")


def hint(console: Console) -> None:
    """Show the step's next hint; it costs points until the step is solved."""
    active, step, marks, records = attempt.current_state(console)
    count = attempt.hints_taken(active)
    if count == len(step.hints):
        console.print(Text("ex.hint.none"))
        return
    new_hint = step.hints[count]
    if attempt.is_solved(active, marks):  # the points were earned without the hint
        attempt.finish(active, step, records)
    free = attempt.is_finished(active.journal)
    attempt.note(active, HintTaken(step.id, count + 1, ""))
    params = {"number": count + 1, "all": len(step.hints), "cost": f"{new_hint.cost:g}"}
    key = "ex.hint" if new_hint.cost else "ex.hint.no-cost"
    console.print(Text("ex.hint.free" if free else key, params))
    print_text(console, new_hint.text, marks.variables)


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
    for command in split_commands(step.solution, marks.variables):
        line = for_lab(active.exercise, command, active.lab)
        console.print(Text("ex.solve", {"command": line}))
    print_text(
        console, step.explanation(marks.variables), marks.variables, "ex.explain"
    )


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
    show_total(marks, console)
    console.print(Text("ex.submitted", {"path": path, "events": len(records)}))
    if names := partners.partners_of(active):
        console.print(Text("ex.partners", {"names": names}))
    if active.student == DEFAULT_STUDENT:
        console.print(Text("ex.unnamed"))
    if not marks.is_done(exercise.steps[-1]):
        console.print(Text("ex.unfinished"))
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
        next_hint = Text("ex.then", {"hint": hint_offer(active, step)})
        raise LabError(Text("ex.no-questions"), next_hint, NO_MATCH)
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
