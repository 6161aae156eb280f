"""Finds the student's faulty call, by substituting the reference rules for the rest.

Comparing with the reference only explains a failure.  It never decides one.
"""

from bisect import bisect_left
from typing import Any

from labctl.base.usercode.rules import BUILT_IN, RuleCall, StudentRules
from labctl.classroom.assignments.rules.trial import Trial, play


def differs(student: StudentRules, question: RuleCall) -> bool:
    """Return whether the student's result differs from the reference rule's."""
    our_answer = BUILT_IN[question.name](*question.args)
    if isinstance(our_answer, tuple):
        our_answer = list(our_answer)
    return bool(student.answers[question.text] != our_answer)


def is_suspect(student: StudentRules, question: RuleCall) -> bool:
    """Return whether a result differs from the reference in a way that matters."""
    answer = student.answers[question.text]
    return differs(student, question) and not _is_free_choice(question, answer)


def _is_free_choice(question: RuleCall, answer: Any) -> bool:
    match question.name, question.args:
        case "vote_beats", (a, b):
            return bool(a != b and (a.peer_epoch, a.zxid) == (b.peer_epoch, b.zxid))
        case "new_epoch", args:
            return bool(answer > BUILT_IN["new_epoch"](*args))
        case "sync_mode", _:
            return bool(answer == "SNAP")
        case "session_expiry", (now_ms, timeout_ms, tick_ms):
            return bool(0 <= answer - now_ms - timeout_ms <= tick_ms)
        case _:
            return False


def find_culprit(student: StudentRules, trial: Trial) -> RuleCall | None:
    """Return the student's call that makes this run fail.

    The student's suspect results are enabled one by one, in call order; all other calls
    use the reference rules.
    """
    questions = {q.text: q for step in trial.played for q in step.asked}.values()
    suspects = [question for question in questions if is_suspect(student, question)]
    test = is_suspect
    if not suspects:
        suspects = [question for question in questions if differs(student, question)]
        test = differs
    if not suspects:
        return None

    def causes_harm(count: int) -> bool:
        allowed = {question.text for question in suspects[:count]}
        student.overruled = lambda q: q.text not in allowed and test(student, q)
        try:
            return play(student, trial.commands).harm is not None
        finally:
            student.overruled = None

    return suspects[bisect_left(range(1, len(suspects)), True, key=causes_harm)]  # noqa: FBT003
