"""Read an exercise file; what is wrong is named with file, line and field."""

import difflib
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, NoReturn

from labctl.classroom.exercise import (
    Capture,
    Check,
    Exercise,
    Form,
    Hint,
    Misconception,
    Question,
    Simulated,
    Step,
    Text,
    Variant,
    names_in,
)
from labctl.classroom.journal import KNOWN
from labctl.errors import NO_MATCH, LabError
from labctl.lab.checked_yaml import CheckedYaml, Field
from labctl.words.phrase import Phrase
from node.events import EVENTS

KINDS = "eventually never sequence count before state history all any not".split()
SCHEMA = Path(__file__).with_name("schema.json")
_EVENTS: dict[str, Any] = {**KNOWN, **EVENTS}
_ENVELOPE = ("event", "node")


def load(path: Path, variant: str = "") -> Exercise:
    """Return the exercise in this file, or one variant of it."""
    return _exercise(_with(_ExerciseFile(path).data, variant, path), path.parent)


def ambiguities(path: Path) -> list[Phrase]:
    """Return what is valid but easily misread: `votes: 5` is not five votes."""
    return _ExerciseFile(path).ambiguities


class _ExerciseFile(CheckedYaml):
    """An exercise's data, also checked for what a schema cannot express."""

    def __init__(self, path: Path) -> None:
        super().__init__(path, SCHEMA, Phrase("ex.file.hint"))
        data = self.data
        self.ambiguities: list[Phrase] = []
        self.facts = {*data.get("vars", ()), *(["files"] if "files" in data else [])}
        self._steps((), data)
        for at, variant in _each((), data, "variants"):
            if variant.get("from") and variant["from"] not in _ids(data["steps"]):
                self._refuse((*at, "from"), "ex.no-step", name=variant["from"])
            self._steps(at, variant)
        asked = {step["id"]: _ids(step.get("predict", ())) for step in data["steps"]}
        for at, wrong in _each((), data, "misconceptions"):
            if wrong["question"] not in asked.get(wrong["step"], ()):
                name = f"{wrong['step']}/{wrong['question']}"
                self._refuse((*at, "question"), "ex.no-question", name=name)

    def _refuse(self, where: Field, key: str, **facts: object) -> NoReturn:
        raise self.wrong(where, Phrase(key, facts))

    def _unique(self, where: Field, data: Any, key: str) -> None:
        ids = set()
        for at, entry in _each(where, data, key):
            if entry["id"] in ids:
                self._refuse((*at, "id"), "ex.twice", name=entry["id"])
            ids.add(entry["id"])

    def _steps(self, where: Field, data: Any) -> None:
        self._unique(where, data, "steps")
        for at, step in _each(where, data, "steps"):
            self._exhibits(at, step)
            self._unique(at, step, "expect")
            self._unique(at, step, "predict")
            self._captures(at, step)
            self._questions(at, step)
            self._checks(at, step)

    def _exhibits(self, where: Field, step: Any) -> None:
        for at, name in _each(where, step, "logs"):
            self._names(at, name)
        for bug in step.get("simulated", {}):
            from simulator.bugs.plant import BUGS

            if bug not in BUGS:
                at = (*where, "simulated", bug)
                self._refuse(at, "ex.no-bug", name=bug, known=tuple(BUGS))
        if runs := step.get("simulated"):
            if "bug" not in self.data.get("vars", ()):
                self._refuse(("vars", "bug"), "ex.schema.required")
            for bug in self.data["vars"]["bug"]["pick"]:
                if bug not in runs:
                    self._refuse((*where, "simulated", str(bug)), "ex.schema.required")

    def _captures(self, where: Field, step: Any) -> None:
        for name, capture in step.get("capture", {}).items():
            at = (*where, "capture", name)
            self._patterns(at, capture, "match", "after")
            fields = _EVENTS[capture["match"]["event"]]._fields
            if (take := capture["take"]) not in (*_ENVELOPE, *fields):
                self._refuse((*at, "take"), "ex.no-field", name=take, known=fields)
            self.facts.add(name)

    def _questions(self, where: Field, step: Any) -> None:
        for at, question in _each(where, step, "predict"):
            if question["type"] in ("choice", "order") and "options" not in question:
                self._refuse((*at, "options"), "ex.schema.required")
            if question["type"] != "text" and "answer" not in question:
                self._refuse((*at, "answer"), "ex.schema.required")
            self._names((*at, "answer"), question.get("answer"))
            if question.get("basis") not in (None, "reasoning", *_ids(step["expect"])):
                self._refuse((*at, "basis"), "ex.no-check", name=question["basis"])

    def _checks(self, where: Field, step: Any) -> None:
        for at, check in _each(where, step, "expect"):
            if len(_form_of(check)) != 1:
                self._refuse(at, "ex.one-form", known=tuple(KINDS))
            for need in check.get("needs", ()):
                if need not in _ids(step["expect"]):
                    self._refuse((*at, "needs"), "ex.no-check", name=need)
            self._form(at, _form_of(check))

    def _form(self, where: Field, form: Form) -> None:
        ((kind, spec),) = form.items()
        if kind in ("eventually", "never"):
            self._pattern((*where, kind), spec)
        elif kind == "sequence":
            for at, pattern in _each(where, form, kind):
                self._pattern(at, pattern)
        elif kind in ("count", "before"):
            self._patterns((*where, kind), spec, "match", "first", "then")
        elif kind == "state":
            for name, value in spec.items():
                self._names((*where, kind, name), value)
        elif kind == "not":
            self._form((*where, kind), spec)
        elif kind in ("all", "any"):
            for at, inner in _each(where, form, kind):
                self._form(at, inner)

    def _patterns(self, where: Field, data: Any, *keys: str) -> None:
        for key in keys:
            if key in data:
                self._pattern((*where, key), data[key])

    def _pattern(self, where: Field, pattern: Any) -> None:
        if (event := pattern["event"]) not in _EVENTS:
            near = tuple(difflib.get_close_matches(event, _EVENTS, 3))
            self._refuse((*where, "event"), "ex.no-event", name=event, known=near)
        fields = _EVENTS[event]._fields
        lists = _lists(_EVENTS[event])
        for name, value in pattern.items():
            at = (*where, name)
            if name not in (*_ENVELOPE, *fields, *(f"{one}.count" for one in lists)):
                self._refuse(at, "ex.no-field", name=name, known=fields)
            if name in lists and isinstance(value, int):
                why = Phrase("ex.means", {"name": name, "number": value})
                self.ambiguities.append(self.wrong(at, why).message)
            self._names(at, value)

    def _names(self, where: Field, value: Any) -> None:
        for name in names_in(str(value)):
            if name not in self.facts:
                known = tuple(sorted(self.facts))
                self._refuse(where, "ex.no-name", name=name, known=known)


def _each(where: Field, data: Any, key: str) -> Iterator[tuple[Field, Any]]:
    """Yield the entries of an optional list, each with its place in the file."""
    for index, entry in enumerate(data.get(key, ())):
        yield (*where, key, str(index)), entry


def _ids(entries: Any) -> list[str]:
    return [entry["id"] for entry in entries]


def _form_of(check: Any) -> Form:
    return {kind: check[kind] for kind in KINDS if kind in check}


def _lists(kind: Any) -> list[str]:
    """Return the fields of an event that list servers."""
    return [name for name, of in kind.__annotations__.items() if of == tuple[int, ...]]


# --- building -------------------------------------------------------------------------


def _with(data: Mapping[str, Any], variant: str, path: Path) -> dict[str, Any]:
    """Return the data with the steps of this variant."""
    if not variant:
        return {**data, "variant": ""}
    for one in data.get("variants", ()):
        if one["id"] == variant:
            at = _ids(data["steps"]).index(one["from"]) if "from" in one else 0
            steps = [*data["steps"][:at], *one["steps"]]
            wrong = [m for m in data["misconceptions"] if m["step"] in _ids(steps[:at])]
            wrong += one.get("misconceptions", ())
            more = {"steps": steps, "misconceptions": wrong, "variant": variant}
            return {**data, **more, "title": one["title"]}
    known = tuple(_ids(data.get("variants", ())))
    facts = {"name": variant, "file": path, "known": known or "-"}
    raise LabError(Phrase("ex.no-variant", facts), Phrase("ex.none.hint"), NO_MATCH)


def _exercise(data: Mapping[str, Any], folder: Path) -> Exercise:
    return Exercise(
        id=data["id"],
        title=_text(data["title"]),
        level=data["level"],
        minutes=data["minutes"],
        concepts=tuple(data["concepts"]),
        requires=tuple(data.get("requires", ())),
        runtimes=tuple(data["runtimes"]),
        correct_only=data.get("predict", "participation") == "correctness",
        choices={k: tuple(v["pick"]) for k, v in data.get("vars", {}).items()},
        steps=tuple(_step(step) for step in data["steps"]),
        misconceptions=tuple(
            Misconception(
                m["step"], m["question"], str(m["answer"]), m["scores"], _text(m)
            )
            for m in data["misconceptions"]
        ),
        variant=data["variant"],
        variants=tuple(
            Variant(v["id"], _text(v["title"])) for v in data.get("variants", ())
        ),
        folder=folder,
        files=data.get("files", ""),
    )


def _step(data: Mapping[str, Any]) -> Step:
    return Step(
        id=data["id"],
        say=_text(data["say"]),
        do=tuple(data["do"]),
        solve=tuple(data.get("solve", ())),
        questions=tuple(
            Question(
                id=one["id"],
                kind=one["type"],
                ask=_text(one["ask"]),
                options=tuple(_option(o)["id"] for o in one.get("options", ())),
                names=tuple(_text(_option(o)) for o in one.get("options", ())),
                answer=one.get("answer"),
                basis=one.get("basis", ""),
                tolerance=one.get("tolerance", 0),
                points=one.get("points", 1),
            )
            for one in data.get("predict", ())
        ),
        captures=tuple(
            Capture(name, one["match"], one["take"], last, one.get("after"))
            for name, one in data.get("capture", {}).items()
            for last in [one.get("which") != "first"]
        ),
        checks=tuple(
            Check(
                id=one["id"],
                say=_text(one["say"]),
                rule=_text(one["rule"]),
                points=one.get("points", 1),
                needs=tuple(one.get("needs", ())),
                form=_form_of(one),
            )
            for one in data["expect"]
        ),
        hints=tuple(Hint(one["cost"], _text(one)) for one in data.get("hints", ())),
        explain=_text(data["explain"]),
        limit=_text(data["limit"]) if "limit" in data else None,
        logs=tuple(data.get("logs", ())),
        simulated=tuple(
            Simulated(bug, one["breaks"], tuple(one["do"]))
            for bug, one in data.get("simulated", {}).items()
        ),
    )


def _option(data: Any) -> Mapping[str, str]:
    """An option that is one word in both languages is written as that word."""
    return {"id": data, "en": data, "zh": data} if isinstance(data, str) else data


def _text(data: Mapping[str, Any]) -> Text:
    return Text(data["en"], data["zh"])
