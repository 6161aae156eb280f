"""Captions for the picture of clients: what has changed from one frame to the next."""

import re
from collections.abc import Mapping

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events import lab_events
from labctl.core.events.fault_kinds import ClientFault
from labctl.core.events.requests import format_reply, request_of, shortened
from labctl.core.events.session import LASTING
from labctl.core.faults.client_targets import CLIENT_NAME_PATTERN
from labctl.web.pictures.client_view.card import Card
from labctl.web.pictures.client_view.frame import Frame, Notice, Program, Znode
from labctl.web.pictures.write_captions import Caption, caption
from node.events import client_events, events, fault_events
from node.zxid import show

_REQUEST_MAX = 80  # characters
_ERROR_MAX = 160  # characters
_NAMES_MAX = 4  # more clients are counted
# Of the servers' own steps, only these show in their strip.
_STRIP_EVENTS = (
    events.NodeStarted,
    events.ElectionDecided,
    events.LeaderEstablished,
    events.LeadershipLost,
)

CardsById = Mapping[int, Card]


def commit_caption(
    changed: Frame | None, before: CardsById, after: CardsById
) -> Caption | None:
    """Caption a close or a change of the tree, a notification, or both."""
    change = _close_caption(changed, before, after)
    if changed and not change:
        change = _tree_caption(changed)
    notice = _notice_caption(before, after)
    if change and notice:
        return change._replace(why=notice.what)
    if changed and change and (names := _already_notified(changed, after)):
        why = Text("caption.clients.watch-used", {"clients": _listed(names)})
        return change._replace(why=why)
    return change or notice


def _close_caption(
    changed: Frame | None, before: CardsById, after: CardsById
) -> Caption | None:
    """Caption a session that its client has just closed, and the znodes that go."""
    were_open = (after[key] for key in before if key in after and not before[key].end)
    for card in were_open:
        if card.end == "closed" and card.name and card.is_lasting:
            result = caption("clients.closed", client=card.name)
            znodes = changed.znodes if changed else ()
            owned = [znode for znode in znodes if znode.owner == card.name]
            if not owned:
                return result
            params = {"paths": _paths_of(owned)}
            why = Text("caption.clients.expired.ephemerals", params)
            return result._replace(why=why)
    return None


def _paths_of(znodes: list[Znode]) -> tuple[str, ...]:
    paths = tuple(znode.path for znode in znodes)
    return paths if len(paths) <= 2 else (paths[0], "…")


def _already_notified(frame: Frame, cards: CardsById) -> list[str]:
    """Return the clients whose watch an earlier change of the same znode used up."""
    notices = [
        Notice(znode.path, "NODE_DATA_CHANGED")
        for znode in frame.znodes
        if znode.change == "changed"
    ]
    return [
        card.name
        for card in cards.values()
        if card.is_lasting and card.notice in notices and not card.watches
    ]


def _notice_caption(before: CardsById, after: CardsById) -> Caption | None:
    """Caption a notification that has just arrived, with all others of its change."""
    for key, card in after.items():
        notice = card.notice
        if notice and key in before and before[key].notice is not notice:
            names = [
                other.name
                for other in after.values()
                if (other.notice, other.notice_zxid) == (notice, card.notice_zxid)
            ]
            result = caption(
                "clients.notified",
                "herd" if len(names) > _NAMES_MAX else "",
                clients=_listed(names),
                path=notice.path,
            )
            return result._replace(series=f"notified {notice.path}")
    return None


def _tree_caption(frame: Frame) -> Caption | None:
    """Caption the commit that has just changed the tree."""
    for change in ("deleted", "created", "changed"):
        znodes = [znode for znode in frame.znodes if znode.change == change]
        if not znodes:
            continue
        expired = [znode for znode in znodes if znode.has_expired]
        params = {"paths": _paths_of(expired or znodes)}
        owners = sorted({znode.owner for znode in expired})
        if len(owners) > 1:
            return caption("clients.expiries", clients=_listed(owners), **params)
        if owners:
            return caption("clients.expired", "ephemerals", client=owners[0], **params)
        owner = znodes[0].owner
        what = Text(f"caption.clients.{change}", params)
        if change == "created" and owner and len(znodes) == 1:
            return Caption(what, Text("caption.clients.ephemeral", {"client": owner}))
        return Caption(what, None)
    return None


def session_caption(before: CardsById, after: CardsById) -> Caption | None:
    """Caption a session that has expired, or has lost or found a server."""
    were_open = [after[key] for key in before if key in after and not before[key].end]
    expired = [it.name for it in were_open if it.name and it.end == "unnoticed"]
    if len(expired) > 1:
        params = {"clients": _listed(expired)}
        return Caption(Text("caption.clients.expiries", params), None)
    connected = [key for key, card in before.items() if card.server is not None]
    lasting = (
        after[key] for key in connected if key in after and after[key].is_lasting
    )
    dropped = [card.name for card in lasting if card.server is None and not card.end]
    if len(dropped) > 1:
        what = Text("caption.clients.disconnections", {"clients": _listed(dropped)})
        return Caption(what, Text("caption.clients.disconnected.why"))
    for key, card in after.items():
        old = before.get(key)
        if old is None or not card.name:
            continue
        if card.session.is_told and not old.session.is_told:
            return caption("clients.refused", client=card.name)
        if card.session.has_expired and not old.end:
            why = "crashed" if card.has_crashed else ""
            result = caption("clients.expired", why, client=card.name)
            return result._replace(why=None) if card.is_given_up and not why else result
        if card.server != old.server and not card.end and card.is_lasting:
            name = "disconnected" if card.server is None else "moved"
            return caption(f"clients.{name}", client=card.name, node=card.server)
    return None


def event_caption(
    record: events.Record,
    card: Card | None,
    cards: CardsById,
    usual: Caption | None,
) -> Caption | None:
    """Caption an event of this session; `usual` is its caption beside the servers."""
    match event := record.event:
        case lab_events.VerbGiven(verb="do", words=("--client", name, line)):
            return _request_caption(name, line)
        case lab_events.VerbGiven(verb="disconnect") if card:
            return caption("clients.crashed", client=card.name)
        case events.TxnsProposed() if card and card.name:
            return _late_write_caption(card)
        case events.SessionRefused(why="saw-newer-zxid", is_abandoned=False) if (
            card and card.name
        ):
            return caption("clients.turned-away", client=card.name, node=record.node)
        case client_events.ClientDid() if card and usual:
            return _reply_caption(event, card, usual)
        case (
            client_events.WatchRequested(path=path)
            | client_events.WatchRestored(path=path)
        ) if card:
            names = [s.name for s in cards.values() if _watches(s, path)]
            if card.name in names:
                is_lasting = any(
                    w.path == path and w.kind in LASTING for w in card.watches
                )
                why = "persistent" if is_lasting else ""
                result = caption(
                    "clients.watch", why, clients=_listed(names), path=path
                )
                return result._replace(series=f"watch {path}")
        case fault_events.RequestLost() if card:
            return caption("clients.lost-request", client=card.name)
        case fault_events.ReplyLost() if card:
            return caption("clients.lost-reply", client=card.name)
        case lab_events.FaultSet(what=ClientFault() as fault):
            return _fault_caption(fault, cards) or usual
        case _:
            pass
    is_shown = lab_events.is_lab_event(event) or isinstance(event, _STRIP_EVENTS)
    return usual if is_shown else None


def _fault_caption(fault: ClientFault, cards: CardsById) -> Caption | None:
    names = (s.name for key, s in cards.items() if show(key) == fault.client)
    if not (name := next(names, fault.program)):
        return None
    kind = Text(f"page.fault.{fault.kind}")
    return Caption(Text("caption.clients.fault", {"client": name, "kind": kind}), None)


def program_caption(
    event: object, programs: Mapping[str, Program], card: Card | None
) -> Caption | None:
    """Caption what a program prints, and its start, pause or end."""
    if not isinstance(event, lab_events.ProgramChanged | lab_events.ProgramPrinted):
        return None
    params = event._asdict()
    if isinstance(event, lab_events.ProgramPrinted):
        params["line"] = shortened(event.line, _REQUEST_MAX)
        what = Text("caption.program.printed", params)
        return Caption(what, None, series=f"printed {event.client}")
    if event.is_end and event.state != "failed":
        return _end_caption(programs[event.client], card)
    if event.state == "paused":
        return caption("program.paused", **params)
    key = f"caption.program.{event.state}"
    return Caption(text_or_literal(key, event.state, params), None)


def _end_caption(program: Program, card: Card | None) -> Caption:
    params = {"client": program.name, "code": program.code}
    what = Text(f"caption.program.{program.end}", params)
    if program.error:
        error = shortened(program.error, _ERROR_MAX)
        return Caption(what, Text("as-is", {"text": error}))
    has_session = card is not None and not card.end
    return Caption(what, Text("caption.clients.crashed.why") if has_session else None)


def _request_caption(name: str, line: str) -> Caption | None:
    if not re.fullmatch(CLIENT_NAME_PATTERN, name):
        return None  # it is recorded, and then refused
    params = {"client": name, "request": line[:_REQUEST_MAX]}
    return Caption(Text("caption.clients.request", params), None)


def _late_write_caption(card: Card) -> Caption:
    result = caption("clients.late-write", client=card.name)
    if not card.late_write:
        return result
    request = shortened(request_of(card.late_write), _REQUEST_MAX)
    params = {"client": card.name, "request": request}
    return result._replace(what=Text("caption.clients.late-write.known", params))


def _reply_caption(
    reply: client_events.ClientDid, card: Card, usual: Caption
) -> Caption:
    params = {
        "client": card.name,
        "node": reply.node,
        "request": shortened(card.asked, _REQUEST_MAX),
    }
    if reply.outcome.is_unknown:
        return caption("clients.unanswered", **params)
    reason = _reply_reason(reply, card)
    if not card.is_lasting:
        return Caption(usual.what, reason or usual.why)
    answer = {"reply": shortened(format_reply(reply), _REQUEST_MAX)}
    what = Text("caption.clients.reply", params)
    return Caption(what, reason or Text("caption.client.why", answer))


def _reply_reason(reply: client_events.ClientDid, card: Card) -> Text | None:
    """Explain a reply that says more than its bare result."""
    params = {"node": reply.node, "path": card.created or reply.path}
    if card.is_stale:
        return Text("caption.clients.stale", params)
    if reply.op == "create" and reply.outcome.error == "NODE_EXISTS":
        return Text("caption.clients.exists", params)
    if reply.outcome.error == "NO_NODE" and reply.op not in ("create", "multi"):
        return Text("caption.clients.no-node", params)
    if reply.outcome.error == "BAD_VERSION":
        return Text("caption.clients.bad-version")
    if not reply.outcome.is_ok:
        return None
    if reply.op == "sync":
        return Text("caption.clients.synced", params)
    if card.czxid:
        return _czxid_reason(reply.path, card)
    previous = card.previous_reply
    if previous and (previous.path, previous.value) == (reply.path, reply.value):
        if card.created and previous.op == "create" and previous.outcome.is_unknown:
            return Text("caption.clients.retried", params)
        was_set = previous.op == "set" and previous.outcome.is_ok
        if was_set and reply.op == "get":
            return Text("caption.clients.own-write")
    if card.created not in ("", reply.path):
        return Text("caption.clients.numbered", params)
    if card.created in dict(card.owned):
        return Text("caption.clients.owned", params)
    return None


def _czxid_reason(path: str, card: Card) -> Text:
    if not card.earlier_czxid:
        return Text("caption.clients.czxid", {"path": path})
    tokens = {"czxid": show(card.czxid), "earlier": show(card.earlier_czxid)}
    return Text("caption.clients.czxid.later", {"path": path, **tokens})


def _watches(card: Card, path: str) -> bool:
    return any(watch.path == path for watch in card.watches)


def _listed(names: list[str]) -> Text:
    if len(names) > _NAMES_MAX:
        return Text("caption.clients.count", {"count": len(names)})
    key = "caption.clients.one" if len(names) == 1 else "caption.clients.several"
    return Text(key, {"names": tuple(sorted(names))})
