"""Quorum rules: simple, hierarchical, joint and oracle-based majorities.

Any two majorities of the same voters share a server.  So whatever one majority
promised, every later majority has a server that knows it.
"""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from node import rules
from node.members.groups import KEYS, Groups, read_groups
from node.members.members import OBSERVER, PARTICIPANT, ServerSpec, parse_server
from node.zxid import counter_of


class Majority:
    """Decides whether some servers are more than half of the voters."""

    def __init__(self, voters: Iterable[int]) -> None:
        """Remember who may vote; observers and unknown servers never count."""
        self.voters = self.candidates = frozenset(voters)
        self.need = _quorum_size(self.voters)
        self.groups: Groups | None = None

    def agrees(self, sids: Iterable[int]) -> bool:
        """Return whether these servers include a majority of the voters."""
        return rules.is_quorum(self.voters.intersection(sids), self.voters)

    def confirms_leader(self, sids: Iterable[int]) -> bool:
        """Return whether these servers suffice to confirm an established leader."""
        return self.agrees(sids)

    def quorum_zxid(self, zxid_by_sid: Mapping[int, int]) -> int:
        """Return the highest value (zxid) that a majority has reached; -1 if none.

        `zxid_by_sid` maps sid to a number, for example the last zxid each has on disk:
        what a majority has reached is committed.  Only the voters' marks count.
        """
        voters = self.voters
        if not voters.issuperset(zxid_by_sid):
            zxid_by_sid = {
                sid: zxid for sid, zxid in zxid_by_sid.items() if sid in voters
            }
        reached = rules.commit_point(zxid_by_sid, voters)
        return -1 if reached is None else reached


def _quorum_size(voters: frozenset[int]) -> int:
    """Return how many voters make a quorum, for events and messages."""
    counted_sids: set[int] = set()
    for sid in sorted(voters):
        counted_sids.add(sid)
        if rules.is_quorum(counted_sids, voters):
            return len(counted_sids)
    return len(voters) + 1


class HierarchicalMajority(Majority):
    """A majority of groups of voters; see `node.members.groups`."""

    def __init__(self, groups: Groups) -> None:
        """Count votes by group and weight; `need` is the smallest quorum's size."""
        super().__init__(sid for sid, _ in groups.weights)
        self.groups: Groups = groups
        self.need = groups.smallest_quorum_size()
        self.candidates = groups.candidates

    def agrees(self, sids: Iterable[int]) -> bool:
        """Return whether these servers have a majority in a majority of groups."""
        return self.groups.agree(frozenset(sids))

    def quorum_zxid(self, zxid_by_sid: Mapping[int, int]) -> int:
        """Return the highest value (zxid) that a quorum has reached; -1 if none."""
        for zxid in sorted({*zxid_by_sid.values()}, reverse=True):
            if self.agrees(
                sid for sid, reached in zxid_by_sid.items() if reached >= zxid
            ):
                return zxid
        return -1


class JointMajority(Majority):
    """A majority of the old voters and, separately, a majority of the new ones.

    While a reconfiguration is in flight nothing is agreed without both, so neither the
    old voters nor the new ones can decide anything behind the others' backs.
    """

    def __init__(self, old: Majority, new: Majority) -> None:
        """Require a majority of both `old` and `new`; `need` is the larger size."""
        super().__init__(old.voters | new.voters)
        self.majorities = (old, new)
        self.need = max(old.need, new.need)

    def agrees(self, sids: Iterable[int]) -> bool:
        """Return whether these servers are a majority of both configurations."""
        supporters = frozenset(sids)
        return all(majority.agrees(supporters) for majority in self.majorities)

    def quorum_zxid(self, zxid_by_sid: Mapping[int, int]) -> int:
        """Return the highest value (zxid) reached in both configs; -1 if none."""
        return min(majority.quorum_zxid(zxid_by_sid) for majority in self.majorities)


class OracleMajority(Majority):
    """A two-voter quorum, in which an oracle may let one voter continue alone.

    A connected server must still agree; only one that is down is excused.  If the
    oracle is wrong and both are up, they diverge.  After QuorumOracleMaj.
    """

    def __init__(self, voters: Iterable[int], *, alone: bool) -> None:
        """Require both voters, or only one if the oracle allows it (`alone`)."""
        super().__init__(voters)
        self.need = 1 if alone else 2

    def agrees(self, sids: Iterable[int]) -> bool:
        """Return whether both voters agree, or one that may continue alone."""
        return len(self.voters.intersection(sids)) >= self.need

    def confirms_leader(self, sids: Iterable[int]) -> bool:
        """Return whether any voter confirms the leader, which may be leading alone."""
        return not self.voters.isdisjoint(sids)

    def quorum_zxid(self, zxid_by_sid: Mapping[int, int]) -> int:
        """Return the highest zxid that every connected voter reached; -1 if none."""
        known = [zxid for sid, zxid in zxid_by_sid.items() if sid in self.voters]
        return min(known) if len(known) >= self.need else -1


class Ensemble(NamedTuple):
    """The membership: voters, observers, and the member list as text.

    A sid that is in neither set is not a member.
    """

    quorum: Majority
    config: str = ""  # the member list, as NEWLEADER and notifications carry it
    observers: frozenset[int] = frozenset()
    servers: tuple[ServerSpec, ...] = ()  # where they listen, by ascending sid
    version: int = 0  # the zxid of the reconfiguration that made it; 0: from a file

    @property
    def members(self) -> frozenset[int]:
        """Return every sid that the configuration names."""
        return self.quorum.voters | self.observers

    @property
    def reconfigured(self) -> bool:
        """Whether this configuration came from a reconfig rather than from files."""
        return counter_of(self.version) > 0

    def server(self, sid: int) -> ServerSpec | None:
        """Return a member; None if there is none with this sid."""
        return next((server for server in self.servers if server.sid == sid), None)

    def with_version(self, version: int) -> "Ensemble":
        """Return a copy of this configuration with another version."""
        return ensemble_of(self.servers, version, self.quorum.groups)


def ensemble_of(
    servers: Iterable[ServerSpec], version: int, groups: Groups | None = None
) -> Ensemble:
    """Return the ensemble of these members; its text is ZooKeeper's, byte for byte."""
    known = tuple(sorted(servers))
    lines = [f"server.{server.sid}={server.describe()}" for server in known]
    lines += groups.lines() if groups else ()
    voters = [server.sid for server in known if server.role == PARTICIPANT]
    return Ensemble(
        HierarchicalMajority(groups) if groups else Majority(voters),
        "\n".join([*lines, f"version={version:x}"]),
        frozenset(server.sid for server in known if server.role == OBSERVER),
        known,
        version,
    )


def read_ensemble(text: str) -> Ensemble:
    """Parse a member list into an ensemble; ValueError if it is malformed."""
    servers: dict[int, ServerSpec] = {}
    group_settings: dict[str, str] = {}
    version = 0
    for line in filter(None, map(str.strip, text.splitlines())):
        key, _, value = line.partition("=")
        if key == "version":
            version = int(value, 16)
        elif key.startswith(KEYS):
            group_settings[key] = value
        elif key.startswith("server.") and (server := parse_server(value)) is not None:
            sid = int(key.removeprefix("server."))
            servers[sid] = server._replace(sid=sid)
        else:
            raise ValueError(f"{line} is not a valid member")
    voters = [server.sid for server in servers.values() if server.role == PARTICIPANT]
    return ensemble_of(servers.values(), version, read_groups(group_settings, voters))
