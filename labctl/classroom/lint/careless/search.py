"""Searches for runs that an exercise scores wrongly.

Every mutant of the reference solution is played and scored. Its marks are then held
against what `truth` says happened.
"""

import shlex
from collections.abc import Callable, Container, Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from labctl.base.system.parallel import mapped
from labctl.classroom.exercises import answers
from labctl.classroom.exercises.exercise import (
    Bilingual,
    Exercise,
    Question,
    Step,
    Variables,
)
from labctl.classroom.exercises.matching import UnresolvedVariable
from labctl.classroom.lint.careless import truth
from labctl.classroom.lint.careless.mutations import Mutant, mutants_at
from labctl.classroom.lint.careless.reasonable import reasonable_mutants
from labctl.classroom.lint.careless.runs import (
    SEED,
    Reference,
    Run,
    play_mutants,
    play_reference,
    reference_of,
)
from labctl.classroom.scoring.marking import Marks, mark
from labctl.classroom.scoring.predictions import predicted
from labctl.classroom.solutions import Performance
from labctl.core.events.requests import format_reply, request_of
from node.events.events import Record

WRONG_ANSWER = "wrong-answer"  # a wrong prediction earns its points
FAILED_EVENT = "failed-event"  # a check is earned although its request failed
WRONG_ORDER = "wrong-order"  # a check is earned before one that it needs
HARMLESS = "harmless"  # an addition that changes nothing loses points
REASONABLE = "reasonable"  # another way of doing the step loses points
WRONG_ADVICE = "wrong-advice"  # the commands that `ex check` prints do not finish it


class Finding(NamedTuple):
    """A run that is scored wrongly."""

    kind: str
    mark_id: str
    params: dict[str, str]  # for its message: the mark's `label`, and others
    case: int  # from 1; 0 if the exercise has none
    commands: tuple[str, ...]  # from the last `up` on


class Search(NamedTuple):
    """The outcome of a search."""

    findings: list[Finding]  # for each mark and kind, the one with the shortest run
    runs: int


class _Batch(NamedTuple):
    """The mutants of one command, which share the run up to it."""

    reference: Reference
    mutants: list[Mutant]

    @property
    def cost(self) -> int:
        """A rough measure of how long they take to play."""
        return sum(len(mutant.lines) + 1 for mutant in self.mutants)


def can_search(exercise: Exercise) -> bool:
    """Return whether the simulator can play the exercise as a student would."""
    uses_lab = any(step.needs_lab for step in exercise.steps)
    is_scripted = not (exercise.puzzle or exercise.files)
    return uses_lab and is_scripted and exercise.can_be_simulated


def search(
    cases: Sequence[Exercise],
    lang: str,
    progress: Callable[[int, int], None] = lambda _done, _total: None,
    steps: Container[str] | None = None,
    performances: Sequence[Performance] = (),
) -> Search:
    """Try every mutation once; the cases take turns, one command each.

    Their reference solutions must earn full marks. `steps` limits which are mutated.
    `performances` are the cases' runs with `SEED`, if the caller has them.
    """
    references = _references(cases, performances)
    batches = []
    for turn, reference in enumerate(references):
        for position in range(turn, len(reference.run.lines), len(references)):
            is_wanted = steps is None or reference.run.lines[position].step in steps
            if is_wanted and (mutants := _mutants(reference, position)):
                batches.append(_Batch(reference, mutants))
    total = sum(len(batch.mutants) for batch in batches)
    done = 0
    order = sorted(range(len(batches)), key=lambda index: -batches[index].cost)
    found: dict[int, list[Finding]] = {}
    with mapped(lambda index: _search_batch(batches[index], lang), order) as results:
        progress(done, max(total, 1))
        for index, batch_findings in zip(order, results, strict=True):
            found[index] = batch_findings
            done += len(batches[index].mutants)
            progress(done, total)
    findings = list(_wrong_answers_in_reference(references[0], lang))
    for index in sorted(found):
        findings += found[index]
    shortest: dict[tuple[str, str], Finding] = {}
    for finding in sorted(findings, key=lambda finding: len(finding.commands)):
        shortest.setdefault((finding.mark_id, finding.kind), finding)
    return Search(list(shortest.values()), total)


def _references(
    cases: Sequence[Exercise], performances: Sequence[Performance]
) -> list[Reference]:
    uses_only_lab = all(step.needs_lab for step in cases[0].steps)
    if len(performances) == len(cases) and uses_only_lab:
        return list(map(reference_of, cases, performances))
    with mapped(play_reference, cases) as results:
        return list(results)


def _mutants(reference: Reference, position: int) -> list[Mutant]:
    step = reference.exercise.step(reference.run.lines[position].step)
    winners = {
        int(sid)
        for question in step.questions
        if question.kind in ("node", "nodes")
        for sid in _answer(question, reference.variables).split(",")
        if sid
    }
    cluster = reference.cluster_before(position)
    careless = mutants_at(reference.run.lines, position, cluster, winners)
    return [*careless, *reasonable_mutants(reference, position)]


def _search_batch(batch: _Batch, lang: str) -> list[Finding]:
    judge = _Judge(batch.reference, lang)
    findings = play_mutants(*batch, lambda *played: list(judge.findings(*played)))
    return list(chain.from_iterable(findings))


def _wrong_answers_in_reference(reference: Reference, lang: str) -> Iterator[Finding]:
    judge = _Judge(reference, lang)
    for step in reference.exercise.steps:
        for question in step.questions:
            for answer in _possible_answers(step, question, reference):
                yield from judge.wrong_answer(step, question, answer, reference.run)


def _possible_answers(
    step: Step, question: Question, reference: Reference
) -> list[str]:
    if question.kind == "choice":
        return list(question.options)
    if question.kind == "node":
        lines = reference.run.lines
        last = max(
            (n for n, line in enumerate(lines) if line.step == step.id), default=0
        )
        return [
            str(sid)
            for sid in step.started_sids or reference.cluster_before(last).peers
        ]
    return []


def _answer(question: Question, variables: Variables) -> str:
    """Return the answer that these variables give; "" if they give none."""
    if question.answer is None:
        return ""
    try:
        return answers.normalize(question, answers.correct_answer(question, variables))
    except (UnresolvedVariable, answers.InvalidAnswer):
        return ""


class _Judge:
    """Holds the marks of runs against what happened in them."""

    def __init__(self, reference: Reference, lang: str) -> None:
        self.reference = reference
        self.exercise = reference.exercise
        self.lang = lang
        records = {record.id: record for record in reference.run.records}
        # What each check is about: the events that it cites in the reference run.
        self.cited: dict[str, list[Record]] = {
            item.id: [records[name] for name in item.evidence if name in records]
            for item in self._marks(reference.run).marks
        }

    def findings(self, mutant: Mutant, run: Run) -> Iterator[Finding]:
        """Yield what is wrong with the marks of a mutant's run."""
        marks = self._marks(run)
        played = {line.step for line in run.lines[mutant.position :]}
        steps = [step for step in self.exercise.steps if step.id in played]
        for step in steps:
            for question in step.questions:
                answer = _answer(question, marks.variables)
                yield from self.wrong_answer(step, question, answer, run)
            yield from self._unearned_checks(step, marks, run)
        items = [item for step in steps for item in marks.of(step.id)]
        lost = [item for item in items if item.score < item.max_score]
        if lost and mutant.only_adds and truth.has_same_outcome(run, self.reference):
            yield self._finding(HARMLESS, lost[-1].id, run, label=lost[-1].title)
        insists_on_means = run.obstacle and run.obstacle.is_about_means
        # If a read has changed an election, the student is told so, and retries.
        is_told = any(marks.scenarios[step.id].side_effects for step in steps)
        if lost and mutant.is_reasonable and not (insists_on_means or is_told):
            yield self._finding(REASONABLE, lost[-1].id, run, label=lost[-1].title)
        if run.obstacle and run.is_advice_wrong:
            step_id = self.reference.run.lines[mutant.position].step
            advice = "; ".join(map(shlex.join, run.obstacle.repair))
            yield self._finding(WRONG_ADVICE, step_id, run, advice=advice)

    def wrong_answer(
        self, step: Step, question: Question, answer: str, run: Run
    ) -> Iterator[Finding]:
        """Yield a finding if this is not the reference run's answer, and yet scores."""
        right = _answer(question, self.reference.variables)
        if not self.exercise.correct_only or answer in ("", right):
            return
        if (
            question.kind == "number"
            and abs(float(answer) - float(right)) <= question.tolerance
        ):
            return
        mark_id = f"{step.id}/{question.id}"
        marks = self._marks(run, (step.id, question.id, answer))
        scores = [
            item.score for item in marks.marks if item.id == mark_id and item.question
        ]
        if any(scores):
            said, true = (
                question.shown(item, self.lang, marks.variables)
                for item in (answer, right)
            )
            yield self._finding(
                WRONG_ANSWER, mark_id, run, label=question.ask, said=said, true=true
            )

    def _unearned_checks(self, step: Step, marks: Marks, run: Run) -> Iterator[Finding]:
        passed = {item.id for item in marks.marks if item.passed and not item.question}
        labels = {check.id: check.say for check in step.checks}
        for check in step.checks:
            mark_id = f"{step.id}/{check.id}"
            cited = self.cited[mark_id]
            # With `any`, the reference run shows only one way to pass.
            if mark_id not in passed or not cited or "any" in check.form:
                continue
            if request := truth.failed_request(cited, run, step.id):
                text = f"{request_of(request)} → {format_reply(request)}"
                yield self._finding(
                    FAILED_EVENT, mark_id, run, label=check.say, request=text
                )
            for need in check.needs:
                for cause in self.cited[f"{step.id}/{need}"][-1:]:
                    if truth.came_too_early(cited[-1], cause, self.reference, run):
                        yield self._finding(
                            WRONG_ORDER,
                            mark_id,
                            run,
                            label=check.say,
                            need=labels[need],
                        )

    def _marks(self, run: Run, wrong: tuple[str, str, str] = ("", "", "")) -> Marks:
        records = predicted(self.exercise, run.records, self.reference.variables, wrong)
        return mark(self.exercise, records, SEED)

    def _finding(
        self, kind: str, mark_id: str, run: Run, **params: str | Bilingual
    ) -> Finding:
        step_ids = [step.id for step in self.exercise.steps]
        last_step = step_ids.index(mark_id.partition("/")[0])
        commands: list[str] = []
        previous_step = ""
        for line in run.lines:
            if step_ids.index(line.step) > last_step:
                break
            if shlex.split(line.text)[1] == "up":
                commands = []
            elif commands and line.step != previous_step:
                commands.append("labctl ex next")
            commands.append(line.text)
            previous_step = line.step
        texts = {name: self._render(value) for name, value in params.items()}
        case = self.exercise.case + 1 if self.exercise.cases else 0
        return Finding(kind, mark_id, texts, case, tuple(commands))

    def _render(self, value: str | Bilingual) -> str:
        if isinstance(value, Bilingual):
            return value.render(self.lang, self.reference.variables)
        return value
