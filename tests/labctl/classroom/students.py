"""A scripted student who acts only on what labctl prints."""

import re

from labctl.base.i18n.text import LANGUAGES
from labctl.classroom.attempts import attempt, storage
from labctl.classroom.exercises.exercise import fill
from tests.labctl.core.forecasts.sentences import find
from tests.support.messages import wording

_COMMAND_PATTERN = re.compile(r"^ +(labctl .*)$", re.MULTILINE)
_PREDICT_COMMAND_PATTERN = re.compile(r"^ +(labctl ex predict N.*?) {3}", re.MULTILINE)
_LIST_HEADINGS = "|".join(
    re.escape(wording(key, lang))
    for key in ("ex.do", "ex.do.now", "ex.repair")
    for lang in LANGUAGES
)
_LIST_PATTERN = re.compile(rf"^(?:{_LIST_HEADINGS})\n((?: .*\n)*)", re.MULTILINE)


class Student:
    def __init__(self, run):
        self.run = run  # a line -> what it printed
        self.causes = []  # of being blocked

    def type(self, *lines):
        return "".join(self.run(line) for line in lines)

    def predict(self, output_text):
        while forms := _PREDICT_COMMAND_PATTERN.findall(output_text):
            output_text = self.type(forms[0].replace(" N", " 1"))
            if forms[0] in _PREDICT_COMMAND_PATTERN.findall(
                output_text
            ):  # the answer was refused
                return

    def finish_step(self):
        """Follow `ex check`'s advice; its first suggestion must finish the step."""
        output = self.type("labctl ex check")
        if cause := cause_in(output):
            self.causes.append(cause)
            self.predict(output)
            repair_output = self.type(*commands(output))
            if "ex retry" in commands(output)[0]:
                repair_output += self.type(*commands(repair_output))
            output = self.type("labctl ex check")
            assert not cause_in(output), f"{cause}\n{repair_output}{output}"
        return output

    def work(self, output_text, turn):
        """Work through all steps; `turn` may modify each step's command lines."""
        for number in range(1, 10):
            self.type(*turn(number, output_text))
            output_text = self.finish_step()
            if "labctl ex submit" in output_text:
                return output_text
            output_text = self.type(next_command(output_text))
        raise AssertionError(output_text)


def commands(output_text):
    """Return the commands that are listed to be run."""
    return _COMMAND_PATTERN.findall("".join(_LIST_PATTERN.findall(output_text)))


def cause_in(output_text):
    """Return why the step is not done, or ""."""
    said = find("ex.blocked", output_text) or find("ex.incomplete", output_text)
    return said["cause"] if said else ""


def next_command(output_text):
    """Return the command that the last `Next` line suggests."""
    label = re.escape(wording("suggest.next"))
    return re.findall(rf"^{label} +(.*?) {{3}}", output_text, re.MULTILINE)[-1]


def mark_of(output_text, title):
    """Return the sign and the points, if any, of an item of the checklist."""
    (line,) = re.findall(
        rf"^ +[✓✗!·] .*{re.escape(title)}.*", output_text, re.MULTILINE
    )
    return " ".join([line.split()[0], *re.findall(r"  ([\d.]+/[\d.]+)$", line)])


def copied_commands(sandbox):
    """Return the step's commands with another student's variable values."""
    with sandbox.entered():
        attempt_state = storage.current()
    own_values = attempt_state.exercise.variables_for(attempt_state.seed)
    other_values = {
        name: next(item for item in options if item != own_values[name])
        for name, options in attempt_state.exercise.choices.items()
    }
    return [fill(line, other_values) for line in attempt.step_of(attempt_state).do]
