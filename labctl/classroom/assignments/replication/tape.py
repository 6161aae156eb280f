"""Repeats the recorded actions of a student's `Leader` and `Follower`."""

from typing import Any

from labctl.classroom.assignments.staged.tape import Player
from node.usercode.replication_lab import LABS
from node.wire.txn import Proposal

_ACTIONS = (
    "save_accepted_epoch",
    "save_current_epoch",
    "append",
    "apply",
    "serve",
    "send",
    "disconnect",
    "truncate",
    "install_snapshot",
)


class ReplicationPlayer(Player):
    """Stands in for one server's file. A tape can name only txns that the term got."""

    def perform(self, method: str, args: tuple[Any, ...], actions: Any) -> None:
        """Repeat a call's stored actions."""
        if method in LABS:
            (term,) = args
            self._lab = LABS[method](self.me, self.voters, term, self.collect)
            self._txns = {txn.zxid: txn for txn in term.recent}
        else:
            self._lab.observe(method, args)
            self._txns |= {arg.zxid: arg for arg in args if isinstance(arg, Proposal)}
        for name, *values in actions:
            if name in _ACTIONS:
                getattr(self._lab, name)(*map(self._decoded, values))
            else:
                self.collect("print", "")

    def _decoded(self, value: object) -> object:
        return self._txns[value[0]] if isinstance(value, list) else value
