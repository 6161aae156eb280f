"""Captions for the picture of clients: what has changed from one frame to the next."""

import re
from collections.abc import Mapping

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events import lab_events
from labctl.core.events.fault_kinds import ClientFault
from labctl.core.events.requests import request_of, shortened
from labctl.core.faults.client_targets import CLIENT_NAME_PATTERN
from labctl.web.pictures.client_view.frame import Frame, Notice
from labctl.web.pictures.client_view.session import Session
from labctl.web.pictures.write_captions import Caption, caption
from labctl.web.pictures.writes import acknowledged_zxid
from node import client_events, events, fault_events
from node.zxid import show

_REQUEST_MAX = 80  # characters
_NAMES_MAX = 4  # more clients are counted
# Of the servers' own steps, only these show in their strip.
_STRIP_EVENTS = (
    events.NodeStarted,
    events.ElectionDecided,
    events.LeaderEstablished,
    events.LeadershipLost,
)

SessionsById = Mapping[int, Session]


def commit_caption(
    changed: Frame | None, before: SessionsById, after: SessionsById
) -> Caption | None:
    """Caption a frame whose tree has just changed, a notification, or both."""
    change = _tree_caption(changed) if changed else None
    notice = _notice_caption(before, after)
    if change and notice:
        return change._replace(why=notice.what)
    if changed and change and (names := _already_notified(changed, after)):
        why = Text("caption.clients.watch-used", {"clients": _listed(names)})
        return change._replace(why=why)
    return change or notice


def _already_notified(frame: Frame, sessions: SessionsById) -> list[str]:
    """Return the clients whose watch an earlier change of the same znode used up."""
    notices = [
        Notice(znode.path, "NODE_DATA_CHANGED")
        for znode in frame.znodes
        if znode.change == "changed"
    ]
    return [
        session.name
        for session in sessions.values()
        if session.is_lasting and session.notice in notices and not session.watches
    ]


def _notice_caption(before: SessionsById, after: SessionsById) -> Caption | None:
    """Caption a notification that has just arrived, with all others like it."""
    for key, session in after.items():
        notice = session.notice
        if notice and key in before and before[key].notice is not notice:
            names = [other.name for other in after.values() if other.notice == notice]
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
        paths = tuple(znode.path for znode in expired or znodes)
        params = {"paths": paths if len(paths) <= 2 else (paths[0], "…")}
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


def session_caption(before: SessionsById, after: SessionsById) -> Caption | None:
    """Caption a session that has expired, or has lost or found a server."""
    were_open = [after[key] for key in before if key in after and not before[key].end]
    expired = [it.name for it in were_open if it.name and it.end == "unnoticed"]
    if len(expired) > 1:
        params = {"clients": _listed(expired)}
        return Caption(Text("caption.clients.expiries", params), None)
    for key, session in after.items():
        old = before.get(key)
        if old is None or not session.name:
            continue
        if session.end not in (old.end, "closed"):
            name = "expired" if session.end == "unnoticed" else "refused"
            why = "crashed" if session.has_crashed else ""
            return caption(f"clients.{name}", why, client=session.name)
        if session.server != old.server and not session.end and session.is_lasting:
            name = "disconnected" if session.server is None else "moved"
            return caption(f"clients.{name}", client=session.name, node=session.server)
    return None


def event_caption(
    record: events.Record,
    session: Session | None,
    sessions: SessionsById,
    usual: Caption | None,
) -> Caption | None:
    """Caption an event of this session; `usual` is its caption beside the servers."""
    match event := record.event:
        case lab_events.VerbGiven(verb="do", words=("--client", name, line)):
            return _request_caption(name, line)
        case lab_events.VerbGiven(verb="disconnect") if session:
            return caption("clients.crashed", client=session.name)
        case lab_events.ProgramChanged() | lab_events.ProgramPrinted():
            return _program_caption(event)
        case events.TxnsProposed() if session and session.name:
            return _late_write_caption(session)
        case events.SessionRefused(why="saw-newer-zxid") if session and session.name:
            return caption("clients.turned-away", client=session.name, node=record.node)
        case client_events.ClientDid() if session and usual:
            return _reply_caption(event, session, usual)
        case client_events.WatchRequested(path=path) if session:
            names = [s.name for s in sessions.values() if _watches(s, path)]
            if session.name in names:
                result = caption("clients.watch", clients=_listed(names), path=path)
                return result._replace(series=f"watch {path}")
        case fault_events.RequestLost() if session:
            return caption("clients.lost-request", client=session.name)
        case fault_events.ReplyLost() if session:
            return caption("clients.lost-reply", client=session.name)
        case lab_events.FaultSet(what=ClientFault() as fault):
            return _fault_caption(fault, sessions) or usual
        case _:
            pass
    is_shown = lab_events.is_lab_event(event) or isinstance(event, _STRIP_EVENTS)
    return usual if is_shown else None


def _fault_caption(fault: ClientFault, sessions: SessionsById) -> Caption | None:
    names = (s.name for key, s in sessions.items() if show(key) == fault.client)
    if not (name := next(names, fault.program)):
        return None
    kind = Text(f"page.fault.{fault.kind}")
    return Caption(Text("caption.clients.fault", {"client": name, "kind": kind}), None)


def _program_caption(
    event: lab_events.ProgramChanged | lab_events.ProgramPrinted,
) -> Caption:
    params = event._asdict()
    if isinstance(event, lab_events.ProgramPrinted):
        params["line"] = shortened(event.line, _REQUEST_MAX)
        what = Text("caption.program.printed", params)
        return Caption(what, None, series=f"printed {event.client}")
    if event.state in ("killed", "overgrown"):
        return caption("clients.crashed", **params)
    if event.state == "paused":
        return caption("program.paused", **params)
    key = f"caption.program.{event.state}"
    return Caption(text_or_literal(key, event.state, params), None)


def _request_caption(name: str, line: str) -> Caption | None:
    if not re.fullmatch(CLIENT_NAME_PATTERN, name):
        return None  # it is recorded, and then refused
    params = {"client": name, "request": line[:_REQUEST_MAX]}
    return Caption(Text("caption.clients.request", params), None)


def _late_write_caption(session: Session) -> Caption:
    result = caption("clients.late-write", client=session.name)
    if not session.late_write:
        return result
    request = shortened(request_of(session.late_write), _REQUEST_MAX)
    params = {"client": session.name, "request": request}
    return result._replace(what=Text("caption.clients.late-write.known", params))


def _reply_caption(
    reply: client_events.ClientDid, session: Session, usual: Caption
) -> Caption:
    params = {
        "client": session.name,
        "node": reply.node,
        "request": shortened(session.asked, _REQUEST_MAX),
    }
    if reply.result == "unknown":
        return caption("clients.unanswered", **params)
    what = Text("caption.clients.reply", params) if session.is_lasting else usual.what
    return Caption(what, _reply_reason(reply, session) or usual.why)


def _reply_reason(reply: client_events.ClientDid, session: Session) -> Text | None:
    """Explain a reply that says more than its bare result."""
    params = {"node": reply.node, "path": session.created or reply.path}
    if session.is_stale:
        return Text("caption.clients.stale", params)
    if (reply.op, reply.result) == ("create", "NODE_EXISTS"):
        return Text("caption.clients.exists", params)
    if reply.result == "BAD_VERSION":
        return Text("caption.clients.bad-version")
    if not reply.result.startswith("ok"):
        return None
    if reply.op == "sync":
        return Text("caption.clients.synced", params)
    if session.czxid:
        return _czxid_reason(reply.path, session)
    previous = session.previous_reply
    if previous and (previous.path, previous.value) == (reply.path, reply.value):
        if session.created and (previous.op, previous.result) == ("create", "unknown"):
            return Text("caption.clients.retried", params)
        was_set = previous.op == "set" and previous.result.startswith("ok")
        if was_set and reply.op == "get":
            return Text("caption.clients.own-write")
    if session.created not in ("", reply.path):
        return Text("caption.clients.numbered", params)
    if session.created in dict(session.owned):
        return Text("caption.clients.owned", params)
    if session.is_lasting and acknowledged_zxid(reply):  # this picture shows no zxids
        return Text("caption.client.why", {"reply": "ok"})
    return None


def _czxid_reason(path: str, session: Session) -> Text:
    if not session.earlier_czxid:
        return Text("caption.clients.czxid", {"path": path})
    tokens = {"czxid": show(session.czxid), "earlier": show(session.earlier_czxid)}
    return Text("caption.clients.czxid.later", {"path": path, **tokens})


def _watches(session: Session, path: str) -> bool:
    return any(watch.path == path and not watch.fired for watch in session.watches)


def _listed(names: list[str]) -> Text:
    if len(names) > _NAMES_MAX:
        return Text("caption.clients.count", {"count": len(names)})
    key = "caption.clients.one" if len(names) == 1 else "caption.clients.several"
    return Text(key, {"names": tuple(sorted(names))})
