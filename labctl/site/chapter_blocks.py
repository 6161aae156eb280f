"""A chapter in the browser; frontend/site/chapter-types.js mirrors these types."""

from dataclasses import dataclass, field

from labctl.site.experiment import experiment_link


@dataclass(frozen=True)
class LabPicture:
    """The lab that a link makes."""

    link: str
    subject: str = "servers"  # or clients; or messages, for the diagram of its step
    started: bool = True  # or else its servers before they start
    step: str = ""  # rests on the key moment of this step; without one, on the end
    kind: str = "lab"
    experiment: str = field(init=False)  # the link for an experiment, if it differs

    def __post_init__(self) -> None:
        link = experiment_link(self.link)
        object.__setattr__(self, "experiment", "" if link == self.link else link)


@dataclass(frozen=True)
class FigurePicture:
    """A drawing of the book."""

    url: str
    alt: str
    width: int
    height: int
    kind: str = "figure"


Picture = LabPicture | FigurePicture


@dataclass(frozen=True)
class Command:
    """A command, without `labctl`, and the lines that the book shows."""

    line: str
    shown: list[str]


@dataclass(frozen=True)
class Moment:
    """The key moment of a step: the last of its captions that begins with a text."""

    caption: str = ""
    is_after: bool = False  # include the events up to the next caption


@dataclass(kw_only=True)
class Block:
    """A part of a chapter. Pictures are indexes into `Chapter.pictures`."""

    section: str = ""  # the same in both languages; the introduction has none
    picture: int | None = None  # shown while the block is being read


@dataclass
class Heading(Block):
    """The start of a section."""

    text: str
    kind: str = "heading"


@dataclass
class Prose(Block):
    """A paragraph, a list, a table or a piece of code."""

    html: str
    kind: str = "prose"


@dataclass
class Figure(Block):
    """The place of a drawing, which is the block's picture."""

    caption: str  # HTML
    kind: str = "figure"


@dataclass
class Prediction(Block):
    """The choices for a question. Browsers store the reader's under `key`."""

    key: str
    question: str
    choices: list[str]
    right: int
    kind: str = "prediction"


@dataclass
class Outcome(Block):
    """The place at which the text has answered a prediction."""

    prediction: str
    kind: str = "outcome"


@dataclass
class Step(Block):
    """A transcript. Its picture is the lab after the set-up, if it uses one."""

    key: str
    label: str
    setup: list[Command]
    commands: list[Command]  # the decisive one, and those that follow it
    prediction: str  # the key of the one that is open here, if any
    moment: Moment
    is_discussed: bool  # the text speaks of its output, which is otherwise folded
    link: str = ""  # makes the lab before the set-up
    result: int | None = None  # the picture of the key moment
    question: str = ""  # repeated, if the step answers one from further up
    kind: str = "step"


@dataclass
class Chapter:
    """A chapter in one language."""

    id: str
    title: str
    number: int | None  # None for optional reading
    subject: str = "servers"  # of its steps' pictures
    blocks: list[Block] = field(default_factory=list)
    pictures: list[Picture] = field(default_factory=list)
    terms: dict[str, str] = field(default_factory=dict)  # the section that defines each

    def add_picture(self, picture: Picture) -> int:
        """Return a picture's index; equal pictures share one."""
        if picture not in self.pictures:
            self.pictures.append(picture)
        return self.pictures.index(picture)
