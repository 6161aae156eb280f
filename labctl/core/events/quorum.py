"""Quorum rules: more than half of the voters, or a majority by groups."""

from collections import Counter
from collections.abc import Iterable
from typing import NamedTuple

from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import QuorumRuleChanged
from node.members.groups import Groups


class Proposal(NamedTuple):
    """The newest configuration that a server has seen, in force or not."""

    version: int = 0
    voters: tuple[int, ...] = ()


class Quorum(NamedTuple):
    """The ids of the voters, and the rule by which a server counts their votes."""

    voters: tuple[int, ...]
    groups: Groups | None = None  # None: every vote counts the same
    proposed: tuple[int, ...] = ()  # by a reconfig in flight; a majority must agree too

    @property
    def need(self) -> int:
        """The size of the smallest quorum of the current voters."""
        return (
            self.groups.smallest_quorum_size()
            if self.groups
            else len(self.voters) // 2 + 1
        )

    @property
    def is_plain(self) -> bool:
        """Whether any `need` of the voters are a quorum."""
        return self.groups is None and not self.proposed

    def active_rule(self, rule: QuorumRuleChanged | None) -> QuorumRuleChanged | None:
        """Return the changed rule if it applies to this ensemble, or else None."""
        rule_applies = rule and self.groups is None and rule.voters == len(self.voters)
        return rule if rule_applies else None

    def agree(self, sids: Iterable[int]) -> bool:
        """Return whether these nodes form a quorum."""
        supporters = frozenset(sids)
        if self.proposed and not Quorum(self.proposed).agree(supporters):
            return False
        voting = supporters.intersection(self.voters)
        return self.groups.agree(voting) if self.groups else len(voting) >= self.need

    def during(self, proposals: Iterable[Proposal]) -> "Quorum":
        """Return the rule while the newest of these proposals is in flight."""
        proposed = max(proposals, default=Proposal()).voters
        return self._replace(proposed=() if proposed == self.voters else proposed)


def most_common(quorums: Iterable[Quorum]) -> list[Quorum]:
    """Return the distinct rules among these, the most common first."""
    return [quorum for quorum, _ in Counter(quorums).most_common()]


def need_text(quorum: Quorum) -> Text | int:
    """Say what a quorum takes; a plain number only if any voters will do."""
    need = Text("need.groups") if quorum.groups else quorum.need
    if not quorum.proposed:
        return need
    params = {"proposed": quorum.proposed, "new_need": Quorum(quorum.proposed).need}
    return Text("need.joint", {"need": need, **params})


def rule_text(rule: QuorumRuleChanged) -> Text:
    """Describe a changed quorum rule next to the correct majority."""
    return Text("changed-quorum", {**rule._asdict(), "majority": rule.voters // 2 + 1})
