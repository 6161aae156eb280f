"""Checks an exercise file; each error is named with its file, line and field."""

import difflib
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from labctl.base.i18n.text import Text
from labctl.base.system.checked_yaml import CheckedYaml, Field
from labctl.classroom.exercises.exercise import REASONING, Form, placeholders_in
from labctl.classroom.journal import KNOWN_EVENTS
from node.events.events import EVENTS

KINDS = (
    "eventually never sequence count before state tree history code all any not"
).split()
SCHEMA_PATH = Path(__file__).with_name("schema.json")
EVENT_KINDS: dict[str, Any] = {**KNOWN_EVENTS, **EVENTS}
_RECORD_FIELDS = ("event", "node")
_LEVEL_MARK_IDS = ("impossible", "par")  # of the claim, and of the extra point
_Validator = Callable[[Field, Any], None]


def validate_file(path: Path) -> tuple[list[Text], list[Text]]:
    """Return the file's errors and warnings."""
    file = ExerciseFile(path)
    errors: list[Text] = []
    for error in file.errors:
        if error.message not in errors:
            errors.append(error.message)
    errors.sort(key=lambda error: int(str(error.params["line"])))
    return errors, file.warnings


class ExerciseFile(CheckedYaml):
    """A validated exercise file: checked against the schema, then by extra rules."""

    def __init__(self, path: Path, text: str = "") -> None:
        hint = Text("ex.file.hint")
        super().__init__(path, SCHEMA_PATH, hint, collect_errors=True, text=text)
        self.warnings: list[Text] = []
        self.variables: set[str] = set()
        self.is_malformed = bool(self.errors)
        self._run_check(self._check_header, (), self.data)
        self._run_check(self._check_steps, (), self.data)
        self._run_check(self._check_variants, (), self.data)
        self._run_check(self._check_misconceptions, (), self.data)

    def _run_check(self, check: _Validator, where: Field, data: Any) -> None:
        """Run a validation, skipping malformed data that the schema has reported."""
        try:
            check(where, data)
        except (LookupError, TypeError, AttributeError, ValueError):
            if not self.is_malformed:
                raise

    def _check_each(self, check: _Validator, where: Field, data: Any, key: str) -> None:
        for location, entry in _entries(where, data, key):
            self._run_check(check, location, entry)

    def _add_error(self, where: Field, key: str, **params: object) -> None:
        self.errors.append(self.wrong(where, Text(key, params)))

    def _check_header(self, _where: Field, data: Any) -> None:
        self.variables.update(data.get("vars", ()))
        if "files" in data:
            self.variables.add("files")
        cases = list(_entries((), data, "cases"))
        if "common" in data:
            cases.append((("common",), data["common"]))
        names = {name for _, case in cases for name in case}
        self.variables |= names
        for location, case in cases:
            for name in sorted(names - set(case)):
                self._add_error((*location, name), "ex.schema.required")
        self._check_texts((), data, "title")
        if data["id"] != self.path.stem:
            reason = Text("ex.other-id", {"name": self.path.stem})
            self.warnings.append(self.wrong(("id",), reason).message)

    def _check_variants(self, where: Field, data: Any) -> None:
        for location, variant in _entries(where, data, "variants"):
            if variant.get("from") and variant["from"] not in ids_of(data["steps"]):
                self._add_error((*location, "from"), "ex.no-step", name=variant["from"])
            self._check_texts(location, variant, "title")
            self._check_steps(location, variant)
            self._check_each(self._check_text, location, variant, "misconceptions")

    def _check_misconceptions(self, where: Field, data: Any) -> None:
        asked = {step["id"]: ids_of(step.get("predict", ())) for step in data["steps"]}
        for location, misconception in _entries(where, data, "misconceptions"):
            self._check_text(location, misconception)
            if misconception["question"] not in asked.get(misconception["step"], ()):
                name = f"{misconception['step']}/{misconception['question']}"
                self._add_error((*location, "question"), "ex.no-question", name=name)

    def _check_text(self, where: Field, text: Any) -> None:
        if isinstance(text, dict) and not {"en", "zh"} & set(text):
            self._add_error(where, "ex.no-text")
        wordings = [text.get("en"), text.get("zh")] if isinstance(text, dict) else text
        for name in sorted({*placeholders_in(str(wordings))} - self.variables):
            # This is no error, since a text may mean its braces literally.
            known = tuple(sorted(self.variables))
            reason = Text("ex.unfilled", {"placeholder": f"{{{name}}}", "known": known})
            self.warnings.append(self.wrong(where, reason).message)

    def _check_texts(self, where: Field, data: Any, *keys: str) -> None:
        for key in keys:
            self._check_text((*where, key), data.get(key))

    def _check_unique_ids(self, where: Field, data: Any, key: str) -> None:
        ids = set()
        for location, entry in _entries(where, data, key):
            if isinstance(entry, dict) and isinstance(name := entry.get("id"), str):
                if name in ids:
                    self._add_error((*location, "id"), "ex.twice", name=name)
                ids.add(name)

    def _check_steps(self, where: Field, data: Any) -> None:
        self._check_unique_ids(where, data, "steps")
        self._check_each(self._check_step, where, data, "steps")

    def _check_step(self, where: Field, step: Any) -> None:
        self._check_texts(where, step, "say", "limit")
        self._run_check(self._check_exhibits, where, step)
        self._run_check(self._check_puzzle, where, step)
        self._run_check(self._check_code, where, step)
        for name, capture in step.get("capture", {}).items():
            self._run_check(self._check_capture, (*where, "capture", name), capture)
            self.variables.add(name)
        self._check_texts(where, step, "explain")
        self._check_unique_ids(where, step, "predict")
        self._check_each(partial(self._check_question, step), where, step, "predict")
        self._check_unique_ids(where, step, "expect")
        self._check_each(partial(self._check_expectation, step), where, step, "expect")
        self._check_each(self._check_text, where, step, "hints")

    def _check_commands(self, where: Field, step: Any) -> None:
        """Check that a step lists commands, or is a goal in a lab with a solution."""
        if "do" in step:
            return
        has_code = any("code" in check for check in step["expect"])
        if has_code or "logs" in step or "simulated" in step:
            self._add_error((*where, "do"), "ex.schema.required")
        elif "solve" not in step:
            self._add_error((*where, "do"), "ex.do-or-solve")

    def _check_puzzle(self, where: Field, step: Any) -> None:
        if "puzzle" not in step:
            self._check_commands(where, step)
            return
        puzzle = step["puzzle"]
        location = (*where, "puzzle")
        forbidden_keys = {"do", "logs", "simulated"} & set(step)
        forbidden_keys |= {"vars", "cases", "common", "variants", "files"} & set(
            self.data
        )
        if forbidden_keys or len(self.data["steps"]) > 1:
            self._add_error(location, "level.file.one-step")
        for place, question in _entries(where, step, "predict"):
            if question["id"] in _LEVEL_MARK_IDS:
                self._add_error((*place, "id"), "ex.twice", name=question["id"])
        if puzzle["setup"][0].split()[1] != "up":
            self._add_error((*location, "setup"), "level.file.up")
        if "impossible" not in puzzle:
            if "solve" not in step:
                self._add_error((*where, "solve"), "ex.schema.required")
        elif puzzle["impossible"] not in puzzle.get("reasons", ()):
            self._add_error((*location, "impossible"), "level.file.reason")

    def _check_code(self, where: Field, step: Any) -> None:
        """Check that an exercise does not mix coding steps with other steps."""
        first_check = self.data["steps"][0]["expect"][0]
        for location, check in _entries(where, step, "expect"):
            if ("code" in check) != ("code" in first_check):
                self._add_error(location, "ex.code.mixed")
            elif "code" in check:
                self._check_stage((*location, "code"), check["code"])

    def _check_stage(self, where: Field, spec: Any) -> None:
        from labctl.classroom.assignments.check import (
            TRACKS,  # it imports the whole simulator
        )

        if spec["track"] not in TRACKS:
            params = {"name": spec["track"], "names": tuple(TRACKS)}
            self._add_error((*where, "track"), "code.unknown", **params)
        elif spec["stage"] not in (stages := TRACKS[spec["track"]].stages):
            location = (*where, "stage")
            self._add_error(location, "ex.no-stage", name=spec["stage"], known=stages)

    def _check_exhibits(self, where: Field, step: Any) -> None:
        for location, name in _entries(where, step, "logs"):
            self._check_placeholders(location, name)
        for bug in step.get("simulated", {}):
            from simulator.bugs.plant import BUGS

            if bug not in BUGS:
                location = (*where, "simulated", bug)
                self._add_error(location, "ex.no-bug", name=bug, known=tuple(BUGS))
        if runs := step.get("simulated"):
            if "bug" not in self.data.get("vars", ()):
                self._add_error(("vars", "bug"), "ex.schema.required")
                return
            for bug in self.data["vars"]["bug"]["pick"]:
                if bug not in runs:
                    self._add_error(
                        (*where, "simulated", str(bug)), "ex.schema.required"
                    )

    def _check_capture(self, where: Field, capture: Any) -> None:
        self._check_patterns(where, capture, "match", "after")
        if kind := EVENT_KINDS.get(capture["match"]["event"]):
            take = capture["take"]
            if take not in (*_RECORD_FIELDS, *kind._fields):
                location = (*where, "take")
                self._add_error(location, "ex.no-field", name=take, known=kind._fields)

    def _check_question(self, step: Any, where: Field, question: Any) -> None:
        self._check_texts(where, question, "ask")
        self._check_each(self._check_text, where, question, "options")
        answer = question.get("answer")
        self._check_placeholders((*where, "answer"), answer)
        if question["type"] in ("choice", "order") and "options" not in question:
            self._add_error((*where, "options"), "ex.schema.required")
        if question["type"] != "text" and answer is None:
            self._add_error((*where, "answer"), "ex.schema.required")
        elif question["type"] == "choice" and not placeholders_in(str(answer)):
            ids = tuple(ids_of(map(normalize_option, question.get("options", ()))))
            numbers = [str(number + 1) for number in range(len(ids))]
            if ids and str(answer).lower() not in (*map(str.lower, ids), *numbers):
                reason = Text("ex.no-option", {"name": answer, "known": ids})
                self.warnings.append(self.wrong((*where, "answer"), reason).message)
        if question.get("basis") not in (None, REASONING, *ids_of(step["expect"])):
            self._add_error((*where, "basis"), "ex.no-check", name=question["basis"])

    def _check_expectation(self, step: Any, where: Field, check: Any) -> None:
        self._check_texts(where, check, "say", "rule")
        if len(condition_of(check)) == 1:
            self._check_condition(where, condition_of(check))
        else:
            self._add_error(where, "ex.one-form", known=tuple(KINDS))
        for needed_id in check.get("needs", ()):
            if needed_id not in ids_of(step["expect"]):
                self._add_error((*where, "needs"), "ex.no-check", name=needed_id)

    def _check_condition(self, where: Field, form: Form) -> None:
        ((kind, spec),) = form.items()
        if kind in ("eventually", "never"):
            self._check_pattern((*where, kind), spec)
        elif kind == "sequence":
            for location, pattern in _entries(where, form, kind):
                self._check_pattern(location, pattern)
        elif kind in ("count", "before"):
            self._check_patterns((*where, kind), spec, "match", "first", "then")
        elif kind in ("state", "tree"):
            for name, value in spec.items():
                self._check_placeholders((*where, kind, name), value)
        elif kind == "not":
            self._check_condition((*where, kind), spec)
        elif kind in ("all", "any"):
            for location, inner in _entries(where, form, kind):
                self._check_condition(location, inner)

    def _check_patterns(self, where: Field, data: Any, *keys: str) -> None:
        for key in keys:
            if key in data:
                self._check_pattern((*where, key), data[key])

    def _check_pattern(self, where: Field, pattern: Any) -> None:
        if (event := pattern["event"]) not in EVENT_KINDS:
            matches = tuple(difflib.get_close_matches(event, EVENT_KINDS, 3))
            self._add_error((*where, "event"), "ex.no-event", name=event, known=matches)
            return
        fields = EVENT_KINDS[event]._fields
        lists = _server_list_fields(EVENT_KINDS[event])
        counts = [f"{field}.count" for field in lists]
        for name, value in pattern.items():
            location = (*where, name)
            if name not in (*_RECORD_FIELDS, *fields, *counts):
                self._add_error(location, "ex.no-field", name=name, known=fields)
            if name in lists and isinstance(value, int):
                reason = Text("ex.means", {"name": name, "number": value})
                self.warnings.append(self.wrong(location, reason).message)
            self._check_placeholders(location, value)

    def _check_placeholders(self, where: Field, value: Any) -> None:
        for name in placeholders_in(str(value)):
            if name not in self.variables:
                known_names = tuple(sorted(self.variables))
                self._add_error(where, "ex.no-name", name=name, known=known_names)


def _entries(where: Field, data: Any, key: str) -> Iterator[tuple[Field, Any]]:
    """Yield the entries of an optional list, each with its place in the file."""
    for index, entry in enumerate(data.get(key, ())):
        yield (*where, key, str(index)), entry


def ids_of(entries: Any) -> list[str]:
    """Return the ids of a list's entries."""
    return [entry["id"] for entry in entries]


def condition_of(check: Any) -> Form:
    """Return the condition of a check, without its texts and points."""
    return {kind: check[kind] for kind in KINDS if kind in check}


def _server_list_fields(kind: Any) -> list[str]:
    fields = kind.__annotations__.items()
    return [name for name, annotation in fields if annotation == tuple[int, ...]]


def normalize_option(data: Any) -> Mapping[str, str]:
    """Normalize an answer option; a plain string is both its id and its label."""
    if isinstance(data, Mapping):
        return data
    return dict.fromkeys(("id", "en", "zh"), str(data))
