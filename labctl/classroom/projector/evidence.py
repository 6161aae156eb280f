"""States an answer's evidence in rows, and rests its picture on the deciding event.

The marking cites the events. The rows add the step's requests with their replies, and
what happened to servers and sessions in between.
"""

from collections.abc import Iterator, Mapping, Sequence
from enum import IntEnum
from itertools import groupby
from typing import NamedTuple

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text, translations
from labctl.classroom.attempts.checklist import describe_finding
from labctl.classroom.projector.film import Cue, Shot, Words, scene_at
from labctl.core.events.lab_events import FaultSet, LabOpened, RecipeDone
from labctl.core.narration.story_rows import story_line
from labctl.web.pictures.frames import Scene
from node.events.client_events import ClientDid
from node.events.events import Record

ROWS_MAX = 6  # more cannot be read from the back of a room


class EvidenceRow(NamedTuple):
    """One row of an answer's evidence."""

    what: Words
    why: Words = ()
    who: str = ""
    time: str = ""  # since the first row
    is_cited: bool = False
    is_context: bool = False  # it goes if the slide is too full
    omitted: int = 0  # of a row that only counts those that were left out


class Rank(IntEnum):
    """Which rows stay if there are too many."""

    CITED = 0
    ALIKE = 1  # of a kind that the answer's check looks for, so it could disprove it
    REQUEST = 2  # made after the question was asked
    CONTEXT = 3  # an earlier request, or a change of a server, a session or a link


class Fact(NamedTuple):
    """A candidate for a row."""

    rank: Rank
    at_ms: float
    who: tuple[str, ...]
    what: Text
    why: Text | None


def answer_shot(cues: Sequence[Cue], cited: Sequence[Record], asked: Shot) -> Shot:
    """Rest on the last cited event, if it comes after the question's picture.

    Otherwise no single event decides, and the picture shows the outcome.
    """
    ids = {x.id for x in cited if not isinstance(x.event, RecipeDone)}  # a summary
    deciding = [
        cue.shot(position)
        for cue in cues
        for position, record in enumerate(cue.records, cue.start + 1)
        if record.id in ids
        if position > asked.rest or cue.recording is not asked.recording
    ]
    outcomes = (cue.shot(moment) for cue in cues if (moment := cue.key_moment()))
    shot = deciding[-1] if deciding else next(outcomes, cues[-1].shot())
    return shot._replace(keeps=_without_distractions(shot, asked))


def _without_distractions(shot: Shot, asked: Shot) -> Scene:
    """Return changes to a scene, so that nothing in it contradicts the answer."""
    scene = scene_at(shot.recording, shot.rest)
    old_receipts = scene_at(asked.recording, asked.rest).get("receipts", [])
    receipts = [x for x in scene.get("receipts", []) if x not in old_receipts]
    changes: Scene = {"receipts": receipts}
    if (alarm := scene.get("alarm")) and alarm["kind"] == "stale":
        # The outline of the newer write would take the place of the value returned.
        changes["alarm"] = alarm | {"missing": []}
    return changes


def evidence_rows(
    earlier: Sequence[Cue],
    before: Sequence[Cue],
    after: Sequence[Cue],
    ranks: Mapping[str, Rank],
    limit: int,
) -> list[EvidenceRow]:
    """Return an answer's rows in the order of time.

    The commands are those of earlier steps, and the step's own around its questions.
    `ranks` has the ids of the events that are cited or alike.
    """
    facts: list[Fact] = []
    for cue in earlier:
        facts += [x for x in _facts(cue, ranks, Rank.CONTEXT) if x.rank == Rank.CITED]
    for cue in before:
        own = _facts(cue, ranks, Rank.CONTEXT)
        facts += [x for x in own if x.rank == Rank.CITED or cue.verb != "up"]
    for cue in after:
        facts += _facts(cue, ranks, Rank.REQUEST)
    ranked = sorted(facts, key=lambda fact: (fact.rank, -fact.at_ms))
    shown = sorted(ranked[:limit], key=facts.index)
    shown.sort(key=lambda fact: fact.at_ms)
    rows = [_row(fact, shown[0].at_ms) for fact in shown]
    if count := len(ranked[limit:]):
        note = translations(Text("page.slides.more", {"count": count}))
        is_context = ranked[limit].rank > Rank.ALIKE
        rows.append(EvidenceRow(note, is_context=is_context, omitted=count))
    return rows


def finding_rows(cited: Sequence[Record]) -> list[EvidenceRow]:
    """Return a row for each cited line of a log, and for a checker's verdict."""
    findings = (describe_finding(record.event) for record in dict.fromkeys(cited))
    return [EvidenceRow(translations(x), is_cited=True) for x in findings if x]


def _row(fact: Fact, origin_ms: float) -> EvidenceRow:
    what = fact.what
    if len(fact.who) > 1:
        what = what.variant("{}.many") or what
    return EvidenceRow(
        translations(what),
        translations(fact.why) if fact.why else (),
        " ".join(fact.who),
        f"{(fact.at_ms - origin_ms) / 1000:.2f} s",
        is_cited=fact.rank == Rank.CITED,
        is_context=fact.rank == Rank.CONTEXT,
    )


def _facts(cue: Cue, ranks: Mapping[str, Rank], request_rank: Rank) -> list[Fact]:
    """Return what a command has done; servers that do the same share a fact."""
    facts: list[Fact] = []
    for _, group in groupby(_single_facts(cue, ranks, request_rank), key=_wording):
        same = list(group)
        who = tuple(name for fact in same for name in fact.who)
        if len(set(who)) == len(same):
            facts.append(same[0]._replace(who=who, rank=min(x.rank for x in same)))
        else:
            facts += same
    return facts


def _wording(fact: Fact) -> list[Words]:
    return [translations(x) for x in (fact.what, fact.why) if x]


def _single_facts(
    cue: Cue, ranks: Mapping[str, Rank], request_rank: Rank
) -> Iterator[Fact]:
    """Yield a command's events, and how it has failed if no reply says that."""
    has_failed_request = False
    is_summed_up = cue.verb == "recipe" and Rank.CITED in (
        ranks.get(x.id) for x in cue.records
    )
    for record in cue.records:
        event, line = record.event, cue.story.lines.get(record.id)
        if line is None or isinstance(event, LabOpened):
            continue
        if isinstance(event, ClientDid):
            has_failed_request = has_failed_request or not event.outcome.is_ok
            if line.client.isdecimal() and cue.recording["subject"] == "servers":
                line = line._replace(client="")  # this picture numbers no clients
            yield _fact(ranks.get(record.id, request_rank), _request_line(event, line))
        elif record.id in ranks:
            yield _fact(ranks[record.id], _event_line(line, line.why))
        elif record.id in cue.story.notable and not is_summed_up:
            links = line.why if isinstance(event, FaultSet) else None
            yield _fact(Rank.CONTEXT, _event_line(line, links))
    if cue.failure and not has_failed_request:
        what = Text("slides.failed", {"command": cue.command.removeprefix("labctl ")})
        yield Fact(request_rank, cue.failure.at_ms, (), what, cue.failure.reason)


def _request_line(event: ClientDid, line: Line) -> Line:
    """Date a request when it was sent, since its effects may overtake its reply."""
    took = f"{event.took_ms:.0f} ms"
    if event.took_ms >= 1000:
        took = f"{event.took_ms / 1000:.1f} s"
    why = line.why if event.outcome.is_unknown else Text("slides.took", {"took": took})
    what = Text("story.ClientDid", line.what.params)
    return line._replace(at_ms=event.began_ms, what=what, why=why)


def _event_line(line: Line, why: Text | None) -> Line:
    """Shorten a line. That of a client keeps its reason, and any other gets `why`."""
    short = story_line(line)
    return short if line.client else short._replace(why=why)


def _fact(rank: Rank, line: Line) -> Fact:
    who = "@".join(filter(None, (line.client, line.who)))
    return Fact(rank, line.at_ms, (who,) if who else (), line.what, line.why)
