"""Captions for the picture of clients: what has changed from one frame to the next."""

import re
from collections.abc import Mapping

from labctl.events import lab_events
from labctl.events.fault_kinds import ClientFault
from labctl.faults.client_targets import CLIENT_NAME_PATTERN
from labctl.i18n.text import Text
from labctl.pictures.client_view.frame import Frame
from labctl.pictures.client_view.session import Session
from labctl.pictures.write_captions import Caption, caption
from node import events, fault_events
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
    return change or notice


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
        paths = tuple(znode.path for znode in znodes)
        params = {"paths": paths if len(paths) <= 2 else (paths[0], "…")}
        owner = znodes[0].owner
        if znodes[0].has_expired:
            return caption("clients.expired", "ephemerals", client=owner, **params)
        what = Text(f"caption.clients.{change}", params)
        if change == "created" and owner and len(znodes) == 1:
            return Caption(what, Text("caption.clients.ephemeral", {"client": owner}))
        return Caption(what, None)
    return None


def session_caption(before: SessionsById, after: SessionsById) -> Caption | None:
    """Caption a session that has expired, or has lost or found a server."""
    for key, session in after.items():
        old = before.get(key)
        if old is None or not session.name:
            continue
        if session.end not in (old.end, "closed"):
            name = "expired" if session.end == "unnoticed" else "refused"
            return caption(f"clients.{name}", client=session.name)
        if session.server != old.server and not session.end and session.is_named:
            name = "disconnected" if session.server is None else "moved"
            return caption(f"clients.{name}", client=session.name, node=session.server)
    return None


def event_caption(
    event: object,
    session: Session | None,
    sessions: SessionsById,
    usual: Caption | None,
) -> Caption | None:
    """Caption an event of this session; `usual` is its caption beside the servers."""
    match event:
        case lab_events.VerbGiven(verb="do", words=("--client", name, line)):
            if not re.fullmatch(CLIENT_NAME_PATTERN, name):
                return None  # it is recorded, and then refused
            params = {"client": name, "request": line[:_REQUEST_MAX]}
            return Caption(Text("caption.clients.request", params), None)
        case lab_events.ClientDid() if session and usual:
            return _reply_caption(event, session, usual)
        case fault_events.WatchRequested(path=path) if session:
            names = [s.name for s in sessions.values() if _watches(s, path)]
            if session.name in names:
                result = caption("clients.watch", clients=_listed(names), path=path)
                return result._replace(series=f"watch {path}")
        case fault_events.RequestLost() if session:
            return caption("clients.lost-request", client=session.name)
        case fault_events.ReplyLost() if session:
            return caption("clients.lost-reply", client=session.name)
        case lab_events.FaultSet(what=ClientFault() as fault):
            names = [s.name for key, s in sessions.items() if show(key) == fault.client]
            if any(names):
                kind = Text(f"page.fault.{fault.kind}")
                what = Text("caption.clients.fault", {"client": names[0], "kind": kind})
                return Caption(what, usual.why if usual else None)
        case _:
            pass
    is_shown = lab_events.is_lab_event(event) or isinstance(event, _STRIP_EVENTS)
    return usual if is_shown else None


def _reply_caption(
    reply: lab_events.ClientDid, session: Session, usual: Caption
) -> Caption:
    params = {
        "client": session.name,
        "node": reply.node,
        "request": session.asked[:_REQUEST_MAX],
    }
    if reply.result == "unknown":
        return caption("clients.unanswered", **params)
    why = Text("caption.clients.stale", params) if session.is_stale else usual.why
    if session.created not in ("", reply.path):
        why = Text("caption.clients.numbered", {"path": session.created})
    what = Text("caption.clients.reply", params) if session.is_named else usual.what
    return Caption(what, why)


def _watches(session: Session, path: str) -> bool:
    return any(watch.path == path and not watch.fired for watch in session.watches)


def _listed(names: list[str]) -> Text:
    if len(names) > _NAMES_MAX:
        return Text("caption.clients.count", {"count": len(names)})
    key = "caption.clients.one" if len(names) == 1 else "caption.clients.several"
    return Text(key, {"names": tuple(sorted(names))})
