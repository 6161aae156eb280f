"""A student's versions of the functions in `node.rules`, as a server calls them.

Each distinct call is made once and its result is cached. A run depends only on these
results, so they can replay it without the student's code.
"""

import inspect
from collections import Counter
from collections.abc import Callable, Collection, Mapping
from contextlib import AbstractContextManager
from functools import partial
from itertools import groupby, islice
from typing import Any, NamedTuple

from labctl.base.i18n.text import Text
from labctl.base.usercode.program import Program
from labctl.base.usercode.source import CodeError, Source, is_stub
from node import rules
from node.usercode.runner import UNREPEATABLE_MODULES, printable
from node.zxid import EPOCH_MAX, show

_VOTE_COMPARISONS_MAX = 300  # comparisons of the same two votes during one command
_SHOWN_ZXIDS_MAX = 16

Printed = dict[
    str, tuple[str, ...]
]  # the lines that each call printed, by RuleCall.text


class Zxid(int):
    """An int that prints as ZooKeeper prints a zxid."""

    def __repr__(self) -> str:
        return show(self)

    __str__ = __repr__


def _student_vote(vote: rules.Vote) -> rules.Vote:
    return vote._replace(zxid=Zxid(vote.zxid))


def _is_bool(answer: object) -> bool:
    return isinstance(answer, bool)


def _is_int(answer: object, low: int = -(2**63), high: int = 2**63) -> bool:
    return isinstance(answer, int) and not _is_bool(answer) and low <= answer <= high


def _is_order_of(steps: object, answer: object) -> bool:
    assert isinstance(steps, tuple)
    if not isinstance(answer, list | tuple):
        return False
    return len(answer) == len(steps) and all(step in answer for step in steps)


class Rule(NamedTuple):
    """A rule function's signature: its arguments and its allowed results."""

    arguments: Callable[..., tuple[Any, ...]]  # fresh copies that print well
    accepts: Callable[[Any], bool]


RULES = {
    "is_quorum": Rule(lambda *sets: tuple(set(sorted(s)) for s in sets), _is_bool),  # noqa: C414
    "vote_beats": Rule(lambda a, b: (_student_vote(a), _student_vote(b)), _is_bool),
    "new_epoch": Rule(
        lambda own, reported: (own, list(reported)),
        partial(_is_int, low=1, high=EPOCH_MAX),
    ),
    "may_follow": Rule(lambda *args: args, _is_bool),
    "sync_mode": Rule(
        lambda last, history: (Zxid(last), [Zxid(zxid) for zxid in history]),
        lambda answer: answer in ("DIFF", "TRUNC", "SNAP"),
    ),
    "newleader_steps": Rule(tuple, partial(_is_order_of, rules.newleader_steps())),
    "proposal_steps": Rule(tuple, partial(_is_order_of, rules.proposal_steps())),
    "commit_point": Rule(
        lambda on_disk, voters: (
            {sid: Zxid(on_disk[sid]) for sid in sorted(on_disk)},
            set(sorted(voters)),  # noqa: C414  (the order decides how a set prints)
        ),
        lambda answer: answer is None or _is_int(answer),
    ),
    "session_expiry": Rule(lambda *args: args, _is_int),
}
BUILT_IN: dict[str, Callable[..., Any]] = {name: getattr(rules, name) for name in RULES}


class RuleCall(NamedTuple):
    """One call of a rule function, identified by its name and arguments."""

    name: str
    args: tuple[Any, ...]
    text: str  # as Python source: the key of its answer

    @property
    def short_text(self) -> str:
        """The call for a message, without the middle of a long history."""
        if self.name != "sync_mode" or len(self.args[1]) <= _SHOWN_ZXIDS_MAX:
            return self.text
        last_zxid, history = self.args
        near = [index for index, zxid in enumerate(history) if zxid <= last_zxid][-1:]
        shown = {0, len(history) - 1, *near, *(index + 1 for index in near)}
        parts = [repr(z) if n in shown else "…" for n, z in enumerate(history)]
        zxids = ", ".join(part for part, _ in groupby(parts))
        return f"sync_mode({last_zxid!r}, [{zxids}])"


def rule_call(name: str, *args: Any) -> RuleCall:
    """Return a call with its arguments as the student's function gets them."""
    args = RULES[name].arguments(*args)
    return RuleCall(name, args, f"{name}({', '.join(map(repr, args))})")


class EndlessElection(CodeError):
    """Raised when an election never ends because servers keep exchanging votes."""


class MissingAnswer(CodeError):
    """Raised when a replayed rule call has no recorded result."""


class StudentRules:
    """Evaluates the servers' rule calls with student code, or recorded results."""

    def __init__(self, written: tuple[str, ...], program: Program | None) -> None:
        self.written = written
        self.program = program
        self.answers: dict[str, Any] = {}  # by RuleCall.text
        self.printed: Printed = {}
        self.asked: list[RuleCall] = []  # during the current command, without repeats
        self.overruled: Callable[[RuleCall], bool] | None = None  # ours answer these
        self.calls_each_time = False  # True: a debugger sees each call of a server
        self._counts: Counter[str] = Counter()

    @classmethod
    def load(cls, source: Source) -> "StudentRules":
        """Run a student's file; CodeError if that fails."""
        program = Program(source, UNREPEATABLE_MODULES)
        stubs = {name for name, node in source.functions().items() if is_stub(node)}
        rule_names = tuple(n for n in RULES if n in program.names and n not in stubs)
        # The student's functions may call the ones that are still ours.
        program.names.update({n: BUILT_IN[n] for n in RULES if n not in rule_names})
        return cls(rule_names, program)

    @classmethod
    def recorded(cls, answers: Mapping[str, Any]) -> "StudentRules":
        """Build rules that replay recorded results; ValueError if malformed."""
        names = set()
        for question, answer in answers.items():
            name = question.partition("(")[0]
            if name not in RULES or not RULES[name].accepts(answer):
                raise ValueError(f"invalid answer to {printable(question)}")
            names.add(name)
        student = cls(tuple(name for name in RULES if name in names), None)
        student.answers = dict(answers)
        return student

    def without(self, names: Collection[str]) -> "StudentRules":
        """Return a copy that uses reference rules for `names`, sharing the cache."""
        written = tuple(name for name in self.written if name not in names)
        student = StudentRules(written, self.program)
        student.answers = self.answers
        student.printed = self.printed
        return student

    def results_after(self, count: int) -> tuple[dict[str, Any], Printed]:
        """Return the answers and printed lines of all calls but the first `count`."""
        answers = dict(islice(self.answers.items(), count, None))
        printed = {text: self.printed[text] for text in answers if text in self.printed}
        return answers, printed

    def adopt(self, answers: Mapping[str, Any], printed: Printed) -> bool:
        """Add the results of a copy; return False instead if any contradicts ours."""
        known = self.answers
        if any(known.get(text, answer) != answer for text, answer in answers.items()):
            return False
        self.answers.update(answers)
        self.printed.update(printed)
        return True

    def installed(self) -> AbstractContextManager[None]:
        """Let simulated servers use these rules for one command."""
        from simulator.lab.rules import replaced_rules  # it imports the whole server

        self.asked = []
        self._counts.clear()
        return replaced_rules({name: partial(self.ask, name) for name in self.written})

    def ask(self, name: str, *args: Any) -> Any:
        """Call a rule for a server, and note the call; CodeError if it fails."""
        question = rule_call(name, *args)
        self._counts[question.text] += 1
        if self._counts[question.text] == 1:
            self.asked.append(question)
        if name == "vote_beats" and self._counts[question.text] > _VOTE_COMPARISONS_MAX:
            raise EndlessElection(Text("rules.endless-election"), self.line_of(name))
        answer = (
            self._rerun(question) if self.calls_each_time else self.answer(question)
        )
        if self.overruled is not None and self.overruled(question):
            return BUILT_IN[name](*question.args)
        return answer

    def answer(self, question: RuleCall) -> Any:
        """Return the student's result for a call; CodeError if the code fails."""
        if question.text not in self.answers:
            self.answers[question.text] = self._run(question)
        return self.answers[question.text]

    def line_of(self, name: str) -> int:
        """Return the line on which the student's function begins; 0 if unknown."""
        function = self.program.source.functions().get(name) if self.program else None
        return function.lineno if function else 0

    def _run(self, question: RuleCall) -> Any:
        if self.program is None:
            raise MissingAnswer(Text("as-is", {"text": question.text}))
        answer = self._call(self.program, question)
        self.printed[question.text] = tuple(self.program.printed)
        self._require_answer(question, answer, self._call(self.program, question))
        return answer

    def _rerun(self, question: RuleCall) -> Any:
        """Call the student's function exactly once, even if its answer is known."""
        assert self.program is not None
        answer = self._call(self.program, question)
        first_answer = self.answers.setdefault(question.text, answer)
        self._require_answer(question, first_answer, answer)
        return answer

    def _require_answer(self, question: RuleCall, expected: Any, answer: Any) -> None:
        if answer != expected:
            message = Text("rules.impure", {"call": question.short_text})
            raise CodeError(message, self.line_of(question.name))

    def _call(self, program: Program, question: RuleCall) -> Any:
        name = question.name
        rule = RULES[name]
        args = rule.arguments(*question.args)
        try:
            answer = program.call(question.short_text, program.names[name], *args)
        except CodeError as error:
            if not error.line:  # the call itself failed
                error.line = self.line_of(name)
                names = ", ".join(inspect.signature(BUILT_IN[name]).parameters)
                error.hint = Text("rules.signature", {"signature": f"{name}({names})"})
            raise
        if not rule.accepts(answer):
            printed = tuple(program.printed)
            shown_text = printable(program.call(question.short_text, repr, answer))
            key = "rules.returned-nothing" if answer is None else "rules.returned"
            message = Text(key, {"call": question.short_text, "answer": shown_text})
            hint = Text(f"rules.returns.{name}")
            failure = CodeError(message, self.line_of(name), hint)
            failure.printed = printed
            raise failure
        return _to_json_value(answer)


def _to_json_value(answer: Any) -> Any:
    """Convert a validated rule result to its JSON form."""
    if isinstance(answer, list | tuple):
        return [str(step) for step in answer]
    return int(answer) if _is_int(answer) else answer
