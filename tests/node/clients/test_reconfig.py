"""Validation of a client's reconfig request, and the resulting configuration."""

from typing import Any

import pytest

from node.clients.prepare import Preparer
from node.clients.reconfig import Reconfig
from node.clients.request import Request
from node.members.membership import Membership
from node.members.quorum import Majority, read_ensemble
from node.tree.znodes import Tree
from node.wire.client import Err, Id, Op, ReconfigRequest
from node.wire.jute import pack
from node.wire.txn import header_of

SUPER = (Id("super", ""),)
THREE_SERVERS = "\n".join(
    f"server.{n}=h{n}:2888:3888:participant;2181" for n in (1, 2, 3)
)
FOURTH_SERVER = "server.4=h4:2888:3888;2181"


class ReconfigPreparer:
    """A leader of three voters that prepares reconfig requests."""

    def __init__(self, *, is_dynamic: bool = True, quorum_synced: bool = True) -> None:
        config = read_ensemble(f"{THREE_SERVERS}\nversion=5")
        self.membership = Membership(1, config, dynamic=is_dynamic)
        self.queried_quorums: list[Majority] = []

        def is_quorum_synced(quorum: Majority) -> bool:
            self.queried_quorums.append(quorum)
            return quorum_synced

        reconfig = Reconfig(
            self.membership, is_quorum_synced, standalone=True, enabled=is_dynamic
        )
        self.preparer = Preparer(Tree(), None, reconfig=reconfig)

    def ask(
        self,
        *,
        ids: tuple[Id, ...] = SUPER,
        version: int = -1,
        **lists: str,
    ) -> bytes:
        joining, leaving = lists.get("joining"), lists.get("leaving")
        body = pack(ReconfigRequest(joining, leaving, lists.get("whole"), version))
        request = Request(1, 1, Op.RECONFIG, body, ids, None)
        return self.preparer.prepare(request, 9, 0)


def err_of(entry: bytes) -> int:
    """Return the error of a refused request; OK if it was not."""
    if header_of(entry).type != Op.ERROR:
        return Err.OK
    return int.from_bytes(entry[32:36], "big", signed=True)


def voters(entry: bytes) -> set[int]:
    """Return the voters of the new configuration."""
    text = entry[entry.index(b"server.") : -4].decode()
    parsed = read_ensemble(text)
    assert parsed.version == 9
    return set(parsed.quorum.voters)


def test_reconfig_request_adds_and_removes_servers() -> None:
    assert voters(ReconfigPreparer().ask(joining=FOURTH_SERVER)) == {1, 2, 3, 4}
    assert voters(ReconfigPreparer().ask(leaving="3")) == {1, 2}
    assert voters(ReconfigPreparer().ask(joining=FOURTH_SERVER, leaving="1, 2")) == {
        3,
        4,
    }
    assert voters(
        ReconfigPreparer().ask(joining=FOURTH_SERVER.replace(";", ":observer;"))
    ) == {
        1,
        2,
        3,
    }
    assert voters(
        ReconfigPreparer().ask(whole=f"{THREE_SERVERS.splitlines()[0]},{FOURTH_SERVER}")
    ) == {
        1,
        4,
    }


def test_joining_server_may_omit_the_prefix() -> None:
    assert voters(
        ReconfigPreparer().ask(joining=FOURTH_SERVER.removeprefix("server."))
    ) == {
        1,
        2,
        3,
        4,
    }


def test_version_line_of_a_member_file_is_ignored() -> None:
    assert voters(
        ReconfigPreparer().ask(whole=f"{THREE_SERVERS}\n{FOURTH_SERVER}\nversion=0")
    ) == {
        1,
        2,
        3,
        4,
    }


@pytest.mark.parametrize(
    "change",
    [
        {"joining": "server.4=h4:2888"},
        {"joining": "server.4=h4:2888:3888"},  # no client port
        {"joining": "server.4=h1:2888:3889;2181"},  # server 1 listens there
        {"joining": "server.3=h3:2888:2888;2181"},  # one port for two purposes
        {"joining": "server.3=h3:2888:70000;2181"},
        {"joining": "server.x=h4:2888:3888;2181"},
        {"joining": "server.4=h4:2888:3888:king;2181"},
        {"joining": "server.4=h4:2888:3888|h5:2888:3888;2181"},  # one address each
        {"leaving": "two"},
        {"leaving": "1,2"},  # one voter would be left
        {"whole": "server.1=h1:2888:3888;2181"},
    ],
)
def test_invalid_reconfig_returns_bad_arguments(change: dict[str, Any]) -> None:
    assert err_of(ReconfigPreparer().ask(**change)) == Err.BAD_ARGUMENTS


def test_reconfig_errors_are_checked_in_priority_order() -> None:
    invalid_spec = "nonsense"
    static_preparer = ReconfigPreparer(is_dynamic=False)
    assert err_of(static_preparer.ask(joining=invalid_spec)) == Err.RECONFIG_DISABLED
    busy_preparer = ReconfigPreparer()
    busy_preparer.membership.propose(
        read_ensemble(f"{THREE_SERVERS}\n{FOURTH_SERVER}\nversion=8")
    )
    assert (
        err_of(busy_preparer.ask(joining=invalid_spec, version=4))
        == Err.RECONFIG_IN_PROGRESS
    )
    assert (
        err_of(ReconfigPreparer().ask(joining=invalid_spec, version=4))
        == Err.BAD_VERSION
    )
    assert (
        err_of(ReconfigPreparer().ask(joining=invalid_spec, ids=()))
        == Err.BAD_ARGUMENTS
    )
    unsynced_preparer = ReconfigPreparer(quorum_synced=False)
    assert (
        err_of(unsynced_preparer.ask(joining=FOURTH_SERVER, ids=()))
        == Err.NEW_CONFIG_NO_QUORUM
    )
    assert unsynced_preparer.queried_quorums[0].voters == {1, 2, 3, 4}
    assert err_of(ReconfigPreparer().ask(joining=FOURTH_SERVER, ids=())) == Err.NO_AUTH
    assert err_of(ReconfigPreparer().ask(joining=FOURTH_SERVER, version=5)) == Err.OK
