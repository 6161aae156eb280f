"""The members of an ensemble that still hold what they wrote apart from it.

Servers synchronize by zxid, and a standalone server or a second ensemble gives the same
zxids to other writes. So a server can rejoin with other data, and none notices until
the next write.
"""

from collections.abc import Iterator, Sequence
from itertools import chain

from labctl.base.i18n.text import Text
from labctl.core.config.server_config import STANDALONE_ROLE
from labctl.core.config.starts import read_starts
from labctl.core.lab.divergence import records_of
from labctl.core.lab.status import NodeView, verdict
from labctl.core.runtimes.base import Runtime


def solo_history_texts(runtime: Runtime, views: Sequence[NodeView]) -> Iterator[Text]:
    """Warn of each such server, with a next step if the others can do without it."""
    members = [view for view in views if view.serving and view.role != STANDALONE_ROLE]
    suspects = _with_solo_history(runtime, members)
    if not suspects:
        return
    others = [view for view in members if view not in suspects]
    can_replace = verdict(views).by.agree({view.server_id for view in others})
    for view in suspects:
        sid = view.node.sid
        yield Text("files.solo", {"sid": sid})
        if can_replace:
            yield Text("files.solo.next", {"sid": sid, "number": others[0].node.sid})


def _with_solo_history(runtime: Runtime, members: Sequence[NodeView]) -> list[NodeView]:
    edited = [view for view in members if _had_another_quorum(runtime, view.node.sid)]
    if not edited:
        return []
    from labctl.core.events import divergence  # it loads all events

    records = {sid: records_of(runtime, sid) for sid in runtime.topology.sids}
    split = divergence.split_epochs(chain.from_iterable(records.values()))
    return [
        view
        for view in edited
        if divergence.keeps_solo_writes(records[view.node.sid], split)
    ]


def _had_another_quorum(runtime: Runtime, sid: int) -> bool:
    """A reconfig does not count: all servers agree on it."""
    configs = (start.config for start in read_starts(runtime.node_folder(sid)))
    rules = {(c.is_standalone, c.is_dynamic or c.quorum) for c in configs if c}
    return len(rules) > 1
