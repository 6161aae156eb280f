"""Membership during a reconfig, which needs the old and the new majority."""

from itertools import chain, combinations

import pytest

from node.members.members import OBSERVER, PARTICIPANT, ServerSpec
from node.members.membership import Membership, new_config
from node.members.quorum import (
    Ensemble,
    JointMajority,
    Majority,
    ensemble_of,
    read_ensemble,
)
from node.wire.client import Op
from node.wire.jute import INT, MalformedRecord, buffer_bytes, ustring_bytes
from node.wire.txn import HEADER


def ensemble(
    *voters: int, observers: tuple[int, ...] = (), version: int = 0
) -> Ensemble:
    """Return an ensemble of servers on hosts of their own."""
    roles = {**dict.fromkeys(voters, PARTICIPANT), **dict.fromkeys(observers, OBSERVER)}
    servers = [ServerSpec(s, f"h{s}", 2888, 3888, role) for s, role in roles.items()]
    return ensemble_of(servers, version)


def reconfig(config: Ensemble, zxid: int = 9) -> bytes:
    """Return the reconfig transaction for a configuration."""
    record = ustring_bytes("/zookeeper/config") + buffer_bytes(config.config.encode())
    return HEADER.pack(1, 1, zxid, 0, Op.RECONFIG) + record + INT.pack(-1)


@pytest.mark.parametrize("old", [(1, 2, 3), (1, 2), (1, 2, 3, 4, 5)])
@pytest.mark.parametrize("new", [(3, 4, 5), (1, 2, 4), (1, 2, 3, 4, 5)])
def test_a_joint_majority_is_a_majority_of_each(
    old: tuple[int, ...], new: tuple[int, ...]
) -> None:
    joint_quorum = JointMajority(Majority(old), Majority(new))
    for sids in chain.from_iterable(combinations(range(1, 6), n) for n in range(6)):
        majorities = [2 * len(set(sids) & set(v)) > len(v) for v in (old, new)]
        assert joint_quorum.agrees(sids) is all(majorities)
        marks = {sid: 7 if sid in sids else 4 for sid in range(1, 6)}
        assert joint_quorum.quorum_zxid(marks) == (7 if all(majorities) else 4)


def test_member_list_round_trips() -> None:
    first_spec = ServerSpec(1, "a", 2888, 3888, PARTICIPANT, "127.0.0.1", 2181)
    second = ServerSpec(2, "::1", 2888, 3888, OBSERVER, "", 2182)
    config = ensemble_of([second, first_spec], 0x100000002)
    assert config.config == (
        "server.1=a:2888:3888:participant;127.0.0.1:2181\n"
        "server.2=[::1]:2888:3888:observer;0.0.0.0:2182\n"
        "version=100000002"
    )
    parsed = read_ensemble(config.config)
    assert (parsed.config, parsed.version) == (config.config, 0x100000002)
    assert parsed.quorum.voters == {1}
    assert parsed.observers == {2}


@pytest.mark.parametrize("text", ["server.1=a", "server.x=a:1:2", "version=z", "a=b"])
def test_invalid_member_list_is_rejected(text: str) -> None:
    with pytest.raises(ValueError, match=r".+"):
        read_ensemble(text)


def test_both_majorities_are_required_between_proposal_and_commit() -> None:
    old, new = ensemble(1, 2, 3, version=5), ensemble(3, 4, 5, version=9)
    members = Membership(1, old, dynamic=True)
    assert not members.reconfig_pending
    members.propose(new)
    assert members.reconfig_pending
    assert members.members == {1, 2, 3, 4, 5}
    assert not members.quorum.agrees((1, 2, 3))
    assert not members.quorum.agrees((3, 4, 5))
    assert members.quorum.agrees((2, 3, 4))
    members.commit(new)
    assert (members.reconfig_pending, members.quorum.voters) == (False, {3, 4, 5})
    members.commit(old)
    assert members.committed is new


def test_only_configured_observers_have_the_observer_role() -> None:
    config = ensemble(1, 2, observers=(3,))
    roles = {
        sid: Membership(sid, config, dynamic=True).is_observer for sid in (1, 3, 4)
    }
    assert roles == {1: False, 3: True, 4: False}


def test_new_config_is_extracted_from_a_reconfig_transaction() -> None:
    config = ensemble(1, 2, version=9)
    extracted_config = new_config(reconfig(config))
    assert extracted_config is not None
    assert (extracted_config.config, extracted_config.version) == (config.config, 9)
    assert new_config(HEADER.pack(1, 1, 9, 0, Op.SET_DATA) + b"rest") is None
    broken = config._replace(config="server.1=nonsense")
    with pytest.raises(MalformedRecord, match="is not a valid member"):
        new_config(reconfig(broken))
