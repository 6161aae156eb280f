"""Changes of the members, with servers that miss them: never a second leader."""

import json
import re

import pytest

from labctl.base.errors import TIMED_OUT
from labctl.core.config.server_files import settings_in
from labctl.core.events.cluster_state import initial_state, with_peer
from labctl.core.operations import members
from tests.labctl.core.forecasts.search import simulated_lab
from tests.labctl.core.operations.test_own_reports import said
from tests.support.messages import pattern_of, says

pytestmark = pytest.mark.system

# n1 knows only the first three members, and is cut off with n3 when that returns.
RETURN_BESIDE_A_STALE_MEMBER = (
    "up --dynamic; kill 1; add 4,5; partition 1,3/2,4,5; remove 3; start 1; add 3"
)


@pytest.fixture
def lab():
    with simulated_lab() as new_lab:
        yield new_lab


def test_returning_server_does_not_revive_older_members(lab):
    said(lab, RETURN_BESIDE_A_STALE_MEMBER)
    assert lab.nodes(state="LEADING") == {2}
    assert lab.nodes(state="LOOKING") == {1, 3}
    said(lab, "heal --all; wait 70s")
    assert lab.nodes(serving=True) == {1, 2, 3, 4, 5}


def test_stale_member_stays_cut_off_and_counts_its_own_voters(lab):
    said(lab, "up --dynamic; kill 1; add 4,5; partition 1,3/2,4,5; remove 3")
    assert says(said(lab, "start 1"), "short.ElectionStarted.self.after", voters=3)
    links = json.loads(lab.run("net --json")[1])["links"]
    assert {link["state"] for link in links if link["from"] == 1} == {"cut"}


def test_stale_server_0_does_not_set_the_labs_count():
    cluster = initial_state(range(5), ())
    cluster = with_peer(cluster, cluster.peers[0]._replace(active_voters=(0, 1, 2)))
    assert (cluster.voter_count, cluster.seen_by(0).voter_count) == (5, 3)


def test_refused_reconfig_leaves_few_transactions(lab):
    said(lab, "up --dynamic; add 4,5; kill 1,3")
    said(lab, "remove 4", code=TIMED_OUT)
    log = said(lab, "log -n 500")
    assert says(log, "transactions.errors")
    assert 2 < log.count("error") < 30


def test_status_and_why_begin_with_two_leaders_that_can_commit(lab, monkeypatch):
    monkeypatch.setattr(members, "members_for_restart", lambda *_: "")  # it forgets
    said(lab, RETURN_BESIDE_A_STALE_MEMBER)
    for command in ("status", "why"):
        split_brain = pattern_of("verdict.split-brain", leaders="n2, n3")
        assert re.match(f"✗ {split_brain}", lab.run(command)[1])
    assert lab.write(2)
    assert lab.write(3)


def test_server_returns_after_all_members_that_it_knew_have_left(lab, monkeypatch):
    said(lab, "up --dynamic; remove 1; add 4,5; remove 2,3")
    proposed = lab.folder / "n1" / "zoo.cfg.dynamic.next"
    proposed.write_text("server.1=127.0.0.1:1:2:participant\nversion=1")
    kept = []
    start_nodes = members.start_nodes

    def start(*args, **options):
        kept.append(proposed.exists())
        start_nodes(*args, **options)

    monkeypatch.setattr(members, "start_nodes", start)
    assert says(said(lab, "add 1"), "verdict.yes", have=3, voters=3)
    assert kept == [True]


def test_new_servers_are_no_majority_by_their_own_files(lab, monkeypatch):
    lists = {}

    def read_lists(*_args, **_options):
        for sid in (4, 5):
            settings = settings_in((lab.folder / f"n{sid}/zoo.cfg").read_text())
            lists[sid] = {
                key for key, text in settings.items() if "participant" in text
            }

    said(lab, "up --dynamic")
    monkeypatch.setattr(members, "start_nodes", read_lists)
    said(lab, "add 4,5")
    old = {"server.1", "server.2", "server.3"}
    assert lists == {4: {*old, "server.4"}, 5: {*old, "server.5"}}


def test_refused_promotion_names_a_way_that_works(lab):
    said(lab, "up --dynamic --observers 1; kill 1")
    refusal = said(lab, "reconfig 4=voter", code=TIMED_OUT)
    assert says(refusal, "reconfig.observer.hint", ids=4)
    assert says(said(lab, "remove 4; add 4"), "verdict.yes", have=3, voters=4)
