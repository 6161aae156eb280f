"""The introductory lessons on the start page: one question and one rule each.

They are recorded when the site is built, so the page shows them before Python has
loaded. The right answer is read from the recording.
"""

import shlex
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from labctl.base.i18n.text import Text, translations
from labctl.site.link import SEED, Command, Link
from labctl.site.recorder import Recorder
from labctl.site.recording import record
from labctl.web.pictures.frames import Scene

NO_NODE = 0
_SERVER_QUESTIONS = ("leader", "commits", "dare")  # a click on a server answers them


class Question(NamedTuple):
    """A lesson's answer choices, and how to derive the correct one from its run."""

    kind: str  # its texts are tour.KIND.choice and tour.KIND.outcome
    choices: tuple[int, ...]
    answer: Callable[[Scene], int]


class Story(NamedTuple):
    """A lesson: the setup commands, and the commands that answer its question."""

    name: str
    setup: tuple[str, ...]
    action: tuple[str, ...]
    question: Question
    intro: tuple[str, ...] = ()  # played after the setup, while the question is read


def _leader_question(*choices: int) -> Question:
    return Question("leader", choices, lambda scene: scene["leader"] or NO_NODE)


def _holder_count(scene: Scene, label: str) -> int:
    disks = scene["blocks"].values()
    return sum(any(block["label"] == label for block in disk) for disk in disks)


def _survival(label: str) -> Question:
    return Question("survives", (1, 0), lambda scene: bool(_holder_count(scene, label)))


def _committing_leader(scene: Scene) -> int:
    """Return the leader of the epoch in which the last write was acknowledged."""
    receipts = [receipt for receipt in scene["receipts"] if receipt["status"] == "ok"]
    return int(scene["leader"]) if receipts[-1]["epoch"] == scene["epoch"] else NO_NODE


def _prepare(value: int) -> str:
    """Open a session on n2, so that `send` can write without waiting for a reply."""
    return f'do --async --later --node 2 --session-timeout 40s "set /x {value}"'


_CREATE = 'do --node 2 "create /x 1"'
_HOLD_ALL = 'hold "2->*" --from PROPOSAL'
_HOLD_TO_N3 = 'hold "2->3" --from PROPOSAL'
_MID_WRITE = ("up", _CREATE, _prepare(2), _HOLD_ALL, "send")
_CREATE_ON_N1 = 'do --node 1 "create /x 1"'
STORIES = (
    Story(
        "alone",
        ("up --config conf/single1.cfg",),
        ("kill 1", "wipe 1 --out-of-model", "start 1", 'do "get /x"'),
        Question("dare", (1,), lambda scene: not _holder_count(scene, "x=1")),
        intro=(_CREATE_ON_N1,),
    ),
    Story(
        "write",
        ("up", 'do --async --later --node 2 "create /x 1"', _HOLD_TO_N3),
        ("send",),
        Question("disks", (1, 2, 3), lambda scene: _holder_count(scene, "x=1")),
    ),
    Story("crash", ("up", _CREATE), ("kill 2",), _leader_question(1, 3)),
    Story("silence", ("up", _CREATE), ("partition 2 / rest",), _leader_question(2, 3)),
    Story(
        "survive",
        ("up", _CREATE, _prepare(2), _HOLD_TO_N3, "send"),
        ("kill 2", 'do --node 3 "get /x"'),
        _survival("x=2"),
    ),
    Story("vanish", _MID_WRITE, ("kill 2", "heal --all", "start 2"), _survival("x=2")),
    Story(
        "return",
        _MID_WRITE,
        ("kill all", "heal --all", "start 2", "start 1", "start 3"),
        _survival("x=2"),
    ),
    Story(
        "longer",
        (
            *("up", _CREATE, _prepare(2), _prepare(3), _HOLD_ALL, "send", "kill 2"),
            *("heal --all", 'do --node 3 "set /x 4"', "kill 3"),
        ),
        ("start 2",),
        _leader_question(1, 2),
    ),
    Story(
        "four",
        ("up --nodes 4", _CREATE_ON_N1, "kill 1"),
        ("kill leader",),
        _leader_question(4, NO_NODE),
    ),
    Story(
        "split",
        ("up --nodes 5", _CREATE_ON_N1),
        ("partition 3,4 / rest",),
        _leader_question(3, 5),
    ),
    Story(
        "rivals",
        ("up", _CREATE, _prepare(2), "pause 2"),
        ('do --node 3 "set /x 3"', "send", "resume 2"),
        Question("commits", (2, 3, NO_NODE), _committing_leader),
    ),
    Story("late", ("up", "kill 3"), ("start 3",), _leader_question(2, 3)),
    Story(
        "final",
        ("up --nodes 5", _CREATE_ON_N1, "kill 4 5", 'do "set /x 2"', "kill 2 3"),
        ("start 2 5",),
        _leader_question(1, 2, 5),
    ),
)


def recorded(story: Story, recorder: Recorder | None = None) -> dict[str, Any]:
    """Run a lesson, and return its recording in the page's playback format."""
    commands = (*story.intro, *story.action)
    recording, last_scene = record(story.setup, commands, recorder=recorder)
    intro = record(story.setup, story.intro)[0]["entries"] if story.intro else []
    question = story.question
    answer = int(question.answer(last_scene))
    parts = ("title", "setting", "question", "rule", "reason")
    return {
        "name": story.name,
        **{part: translations(Text(f"tour.{story.name}.{part}")) for part in parts},
        "choices": [
            {
                "label": _question_texts(question, "choice", choice),
                "right": choice == answer,
                "sid": choice if question.kind in _SERVER_QUESTIONS else NO_NODE,
            }
            for choice in question.choices
        ],
        "outcome": _question_texts(question, "outcome", answer),
        "links": [link_of(story.setup), link_of((*story.setup, *commands))],
        "intro": len(intro),
        "recording": recording,
    }


def preview_scenes(stories: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the preview scenes shown while Python loads; the first is a new lab."""
    pictures = [
        {"link": link_of([line]), "recording": record([line])[0]}
        for line in ("up", "up --nodes 5", "up --patient", "up --observers 1")
    ]
    for story in stories:
        start = story["recording"] | {"entries": []}
        pictures.append({"link": story["links"][0], "recording": start})
    return pictures


def link_of(lines: Sequence[str]) -> str:
    """Return the link that runs these commands."""
    return str(Link(SEED, tuple(Command(tuple(shlex.split(line))) for line in lines)))


def _question_texts(question: Question, part: str, value: int) -> list[str]:
    suffix = "" if value else ".none"
    return translations(Text(f"tour.{question.kind}.{part}{suffix}", {"value": value}))
