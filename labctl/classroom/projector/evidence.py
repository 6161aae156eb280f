"""Rests an answer's picture on the event that decides it, with its evidence in view.

The marking names the events. A picture shows only the latest requests and the clients
that are connected, so what it has dropped by then is put back.
"""

from collections.abc import Sequence
from itertools import takewhile
from typing import NamedTuple

from labctl.classroom.projector.film import Cue, Shot, scene_at
from labctl.core.events.lab_events import RecipeDone
from labctl.core.events.states import LEADING
from labctl.web.pictures.frames import Scene
from node.client_events import ClientDid
from node.events import LeaderEstablished, Record


class Proof(NamedTuple):
    """An event of an answer's evidence, and its place."""

    cue: Cue
    position: int
    record: Record

    @property
    def is_request(self) -> bool:
        """Whether it is a client's request, with its reply."""
        return isinstance(self.record.event, ClientDid)


def answer_shot(
    cues: Sequence[Cue], evidence: Sequence[Record], asked_at: int, *, is_last: bool
) -> Shot:
    """Return where these commands show an answer; it was asked at `asked_at`."""
    ids = {record.id for record in evidence}
    proofs = [
        Proof(cue, position, record)
        for cue in cues
        for position, record in enumerate(cue.records, cue.start + 1)
        if record.id in ids
    ]
    shot = _shot(cues, proofs, is_last=is_last)
    requests = [x for x in proofs if x.is_request and x.position <= shot.rest]
    scene = scene_at(shot.recording, shot.rest)
    keeps: Scene = {"receipts": _receipts(shot, scene, requests, asked_at)}
    if requests:
        keeps["clients"] = {"clients": _clients(shot, scene, requests)}
    if (alarm := scene.get("alarm")) and alarm["kind"] == "stale":
        # The outline of the newer write would take the place of the value returned.
        keeps["alarm"] = alarm | {"missing": []}
    return shot._replace(keeps=keeps)


def _shot(cues: Sequence[Cue], proofs: Sequence[Proof], *, is_last: bool) -> Shot:
    """Rest on the last request that proves it, or else where its command says most."""
    if requests := [proof for proof in proofs if proof.is_request]:
        return requests[-1].cue.shot(requests[-1].position)
    shot = cues[-1].shot()
    deciding = None
    if proofs:
        # A later command's events may be the next question's answer.
        cause = proofs[-1 if is_last else 0].cue
        deciding = [proof for proof in proofs if proof.cue is cause][-1]
        later = (cue for cue in cues if cue.start > cause.start)
        cues = [cause, *takewhile(lambda cue: cue.verb in ("do", "call"), later)]
        shot = cues[-1].shot()._replace(command=cause.command)
    for cue in cues:
        if moment := cue.key_moment():
            if deciding and not _is_shown_at(deciding, moment):
                return cue.shot(deciding.position)
            return cue.shot(moment)
    return shot


def _is_shown_at(proof: Proof, position: int) -> bool:
    """Return whether the picture shows at a position what an event proves."""
    event = proof.record.event
    if isinstance(event, LeaderEstablished):  # by then the logs differ no longer
        servers = scene_at(proof.cue.recording, position)["servers"]
        return bool(servers[proof.record.node]["state"] == LEADING)
    return proof.position <= position or isinstance(event, RecipeDone)  # a summary


def _receipts(
    shot: Shot, scene: Scene, requests: Sequence[Proof], asked_at: int
) -> list[Scene]:
    """Return the receipts, without an old tick beside servers that do not serve."""
    receipts: list[Scene] = scene.get("receipts", [])
    if requests:
        proving = [_receipt_of(proof) for proof in requests]
        writes = [x for x in receipts if x["status"] == "ok" and x not in proving]
        return [*writes[-1:], *proving]
    if scene.get("quorum") or scene.get("majorities"):
        return receipts
    earlier = scene_at(shot.recording, asked_at).get("receipts", [])
    return [receipt for receipt in receipts if receipt not in earlier]


def _receipt_of(request: Proof) -> Scene:
    """Return a request's receipt; a sync returns nothing, so it shows its wait."""
    event = request.record.event
    receipt: Scene = scene_at(request.cue.recording, request.position)["receipts"][-1]
    if event.op == "sync":
        return receipt | {"label": f"sync {event.took_ms / 1000:.0f} s"}
    return receipt


def _clients(shot: Shot, scene: Scene, requests: Sequence[Proof]) -> list[Scene]:
    """Return the clients' cards, with those that got an error and have left since."""
    cards: dict[str, Scene] = {}
    for proof in requests:
        if not proof.record.event.result.startswith("ok"):
            frame = scene_at(shot.recording, proof.position).get("clients", {})
            actors = [
                x for x in frame.get("clients", ()) if x["name"] == frame["actor"]
            ]
            cards |= {card["name"]: card for card in actors}
    present = scene.get("clients", {}).get("clients", ())
    names = {card["name"] for card in present if card["link"] != "closed"}
    gone = [card for name, card in cards.items() if name not in names]
    others = [x for x in present if x["name"] in names or x["name"] not in cards]
    return [*gone, *others]
