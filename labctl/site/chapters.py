"""Turns each chapter of the course into the blocks of one page.

Some comments in a chapter are meant for the browser:

    <!-- picture: clients -->    draw the chapter's labs as clients, not as servers
    <!-- start: up; kill 1 -->    the situation that the first question asks about
    <!-- choices: n1 | *n3 | nobody -->    for the question in bold above; * is right
    <!-- action: kill | Crash the leader -->    the button of the transcript below. It
        stands for the first command that begins so; earlier ones are the set-up
    <!-- action: … | … | at: n3 is elected -->    the step's key moment, on which its
        picture rests: its last caption that begins so. `after:` also includes the
        events up to the next caption. Every step on a lab names one, in English only
    <!-- action: … | … | transcript -->    the text discusses the output, so it is not
        folded; nor is that of a step that only looks at the lab
    <!-- action: … | … | messages -->    draw this step as a diagram of its messages
    <!-- outcome -->    marks the last prediction here, as its "Answer" does
    <!-- terminal --> … <!-- /terminal -->    terminal-only text, which is omitted
    <!-- browser: … -->    a paragraph that only the browser shows
    <!-- code: lock -->    a link to this track of the Code screen

The name of an exercise starts it, and the name of a level links to it. The paragraph in
italics after an image is its caption. A figure whose point the live picture already
makes is marked as terminal-only. Other words in italics, and capitals in bold, are
terms for the index.
"""

import base64
import re
from html import unescape
from pathlib import Path

from labctl.base.i18n.text import CHINESE, ENGLISH, Text, text
from labctl.base.shipped import SHIPPED
from labctl.site.chapter_blocks import (
    Block,
    Chapter,
    Figure,
    FigurePicture,
    Heading,
    LabPicture,
    Moment,
    Outcome,
    Prediction,
    Prose,
    Step,
)
from labctl.site.chapter_markdown import (
    chapter_id,
    course_order,
    html_blocks,
    plain,
    section_id,
)
from labctl.site.chapter_pictures import add_step_pictures, lab_after, spread_pictures
from labctl.site.chapter_transcripts import commands_in

COURSE_DIR = SHIPPED / "docs" / "course"
_COMMENT = re.compile(r"<!-- (?P<name>\w+):? ?(?P<value>.*) -->")
_IMAGE = re.compile(r'<p><img src="(?P<file>[^"]+)" alt="(?P<alt>[^"]*)" /></p>')
_TERM = re.compile(r"<em>.*?</em>|<strong>[A-Z]+</strong>")
_EXERCISE = re.compile(r"\$ labctl ex start ([\w-]+)\s*")
# `up` replaces the lab by itself, and the page has its own button for exports.
_TERMINAL_COMMANDS = ("down ", "export ")


def chapters(lang: str) -> list[Chapter]:
    """Return every chapter in one language, in order."""
    paths = [path for path in COURSE_DIR.glob("*.md") if chapter_id(path.name)]
    paths.sort(key=course_order)
    return [chapter(path) for path in paths if _language(path) == lang]


def chapter(path: Path) -> Chapter:
    """Read one chapter."""
    return _ChapterReader(path).read()


class _ChapterReader:
    """Follows the section, the lab and the open prediction through a chapter."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.unread = html_blocks(path)
        number = int(path.name[:2]) if path.name[:2].isdigit() else None
        self.chapter = Chapter(chapter_id(path.name), plain(next(self.unread)), number)
        self.section = ""
        self.lab = lab_after([])
        self.opening: int | None = None
        self.prediction: Prediction | None = None

    def read(self) -> Chapter:
        for html in self.unread:
            if block := self._block(html):
                block.section = self.section
                self.chapter.blocks.append(block)
        spread_pictures(self.chapter, self.opening)
        return self.chapter

    def _block(self, html: str) -> Block | None:
        if html.startswith(("<h2>", "<h3>")):
            self.section = section_id(self.path, plain(html))
            return Heading(plain(html))
        if comment := _COMMENT.fullmatch(html):
            return self._comment(comment["name"], comment["value"])
        if image := _IMAGE.fullmatch(html):
            drawing = _drawing(self.path.parent / image["file"], unescape(image["alt"]))
            return Figure(next(self.unread), picture=self.chapter.add_picture(drawing))
        if exercise := _EXERCISE.fullmatch(plain(html)):
            return self._exercise(exercise[1])
        if html.startswith(
            "<details>"
        ):  # the page stops before it, so it needs no fold
            return self._outcome()
        if html == "</details>":
            return None
        for term in _TERM.findall(html):
            self.chapter.terms.setdefault(plain(term), self.section)
        return Prose(html)

    def _comment(self, name: str, value: str) -> Block | None:
        match name:
            case "start":
                lab = lab_after(value.split("; "))
                opening = LabPicture(str(lab), self.chapter.subject)
                self.opening = self.chapter.add_picture(opening)
            case "picture":
                self.chapter.subject = value
            case "choices":
                return self._prediction(value.split(" | "))
            case "action":
                return self._step(value, plain(next(self.unread)))
            case "outcome":
                return self._outcome()
            case "code":
                label = self._text("open-code", track=Text(f"tab.code.track.{value}"))
                link = f'<a class="to-code" href="#code={value}">{label} →</a>'
                return Prose(f"<p>{link}</p>")
            case _:
                raise ValueError(f"{self.path.name}: unknown comment '{name}'")
        return None

    def _prediction(self, choices: list[str]) -> Prediction:
        blocks = self.chapter.blocks
        paragraph = blocks[-1]
        assert isinstance(paragraph, Prose), f"{self.path.name}: no question: {choices}"
        number = 1 + sum(isinstance(block, Prediction) for block in blocks)
        self.prediction = Prediction(
            key=f"{self.chapter.id} {number}",
            question=plain(re.findall(r"<strong>(.*?)</strong>", paragraph.html)[-1]),
            choices=[choice.removeprefix("*") for choice in choices],
            right=[choice[0] for choice in choices].index("*"),
        )
        return self.prediction

    def _outcome(self) -> Outcome:
        prediction, self.prediction = self.prediction, None
        assert prediction, f"{self.path.name}: no open prediction in {self.section}"
        steps = self._steps_of_section()
        is_beside_question = prediction in self.chapter.blocks[-2:]
        if steps and not is_beside_question:
            steps[-1].question = prediction.question
        return Outcome(prediction.key)

    def _step(self, action: str, transcript: str) -> Step:
        decisive, label, *fields = action.split(" | ")
        options = dict(field.partition(": ")[::2] for field in fields)
        if unknown := options.keys() - {"at", "after", "transcript", "messages"}:
            raise ValueError(f"{self.path.name}: unknown field '{min(unknown)}'")
        caption = options.get("at") or options.get("after", "")
        commands = commands_in(transcript)
        kept = [
            item for item in commands if not item.line.startswith(_TERMINAL_COMMANDS)
        ]
        index = [item.line.startswith(decisive) for item in kept].index(True)
        step = Step(
            key=f"{self.chapter.id} {self.section} {len(self._steps_of_section()) + 1}",
            label=label,
            setup=kept[:index],
            commands=kept[index:],
            prediction=self.prediction.key if self.prediction else "",
            moment=Moment(caption, is_after="after" in options),
            is_discussed="transcript" in options,
        )
        subject = "messages" if "messages" in options else self.chapter.subject
        add_step_pictures(self.chapter, step, self.lab, subject)
        self.lab = lab_after([item.line for item in commands], self.lab)
        return step

    def _steps_of_section(self) -> list[Step]:
        steps = [block for block in self.chapter.blocks if isinstance(block, Step)]
        return [step for step in steps if step.section == self.section]

    def _exercise(self, name: str) -> Prose:
        return Prose(
            f'<button type="button" class="action" name="exercise" value="{name}">'
            f"<b>{self._text('exercise')}</b> <code>labctl ex start {name}</code>"
            "</button>"
        )

    def _text(self, name: str, **params: object) -> str:
        return text(Text(f"tab.course.{name}", params), _language(self.path))


def _language(path: Path) -> str:
    return CHINESE if ".zh" in path.suffixes else ENGLISH


def _drawing(path: Path, alt: str) -> FigurePicture:
    svg = path.read_bytes()
    width, height = re.findall(rb'viewBox="0 0 (\d+) (\d+)"', svg)[0]
    url = f"data:image/svg+xml;base64,{base64.b64encode(svg).decode()}"
    return FigurePicture(url, alt, int(width), int(height))
