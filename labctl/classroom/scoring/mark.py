"""The score of one prediction or check."""

from typing import NamedTuple

from labctl.classroom.exercises.exercise import Bilingual, Question, Variables


class Mark(NamedTuple):
    """The score of one prediction or check."""

    id: str  # step/question, or step/check
    kind: str
    title: Bilingual
    passed: bool | None  # None: not reached
    score: float
    max_score: float
    evidence: tuple[str, ...] = ()  # ids of events
    rule: Bilingual | None = None  # the protocol rule behind the outcome
    predicted: str = ""
    correct_answer: str = ""
    timing: str = ""  # of a prediction
    reply: Bilingual | None = None  # to a known misconception, or on a check
    question: Question | None = None
    recorded: str = ""  # what the recording shows: passed | failed | unreached
    rerun: str = ""  # what the rerun shows
    is_early: bool = False  # a prediction whose event has not happened yet

    def withheld(self) -> "Mark":
        """Return this prediction without its verdict, its points and its answer."""
        return self._replace(passed=None, score=0.0, correct_answer="", reply=None)

    def shown(self, answer: str, lang: str, variables: Variables) -> str:
        """Return an answer's display text in the given language."""
        return self.question.shown(answer, lang, variables) if self.question else answer
