"""The members of an ensemble that still hold what they wrote while standalone.

Servers synchronize by zxid, and a standalone server gives the ensemble's zxids to other
writes. So it can rejoin with other data, and no server notices until the next write.
"""

from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.core.config.server_config import STANDALONE_ROLE
from labctl.core.config.starts import read_starts
from labctl.core.lab.divergence import records_of
from labctl.core.lab.status import NodeView, verdict
from labctl.core.runtimes.base import Runtime


def solo_history_texts(runtime: Runtime, views: Sequence[NodeView]) -> Iterator[Text]:
    """Warn of each such server, with a next step if the others can do without it."""
    members = [view for view in views if view.serving and view.role != STANDALONE_ROLE]
    suspects = [view for view in members if _has_solo_history(runtime, view.node.sid)]
    if not suspects:
        return
    others = [view for view in members if view not in suspects]
    can_replace = verdict(views).by.agree({view.server_id for view in others})
    for view in suspects:
        sid = view.node.sid
        yield Text("files.solo", {"sid": sid})
        if can_replace:
            yield Text("files.solo.next", {"sid": sid, "number": others[0].node.sid})


def _has_solo_history(runtime: Runtime, sid: int) -> bool:
    earlier_starts = read_starts(runtime.node_folder(sid))[:-1]
    if not any(start.config and start.config.is_standalone for start in earlier_starts):
        return False
    from labctl.core.events.divergence import keeps_solo_writes  # it loads all events

    return keeps_solo_writes(records_of(runtime, sid))
