"""A wrong answer of a rule is described by what a server did with it."""

import pytest

from labctl.base.i18n.text import text
from labctl.base.usercode.rules import RULES, rule_call
from labctl.classroom.assignments.rules.decision import effect_of
from node.rules import Epochs, Vote

VOTES = (Vote(leader=3, zxid=0, peer_epoch=1), Vote(leader=1, zxid=5, peer_epoch=1))
ACKS = ({1: 7, 2: 5}, {1, 2, 3})
CASES = [
    ("vote_beats", VOTES, True, "gave up its vote for n1 (epoch 1, log up to 0x5)"),
    ("vote_beats", VOTES, False, "turned down n3 (epoch 1, log up to 0x0)"),
    ("is_quorum", ({1, 2}, {1, 2, 3, 4}), True, "2 of 4 voters could decide"),
    ("is_quorum", ({1, 2}, {1, 2, 3}), False, "2 of 3 voters could not"),
    ("may_follow", (1, Epochs(3, 2)), True, "epoch 3 followed a leader of epoch 1"),
    ("may_follow", (3, Epochs(3, 2)), False, "epoch 3 refused"),
    ("new_epoch", (Epochs(1, 1), [4]), 2, "already accepted epoch 4"),
    ("commit_point", ACKS, 7, "0x7, which 1 of 3"),
    ("commit_point", ACKS, None, "committed nothing"),
    ("sync_mode", (9, [5]), "DIFF", "after 0x9"),
    ("sync_mode", (9, [5]), "TRUNC", "cut it back"),
    ("sync_mode", (9, [5]), "SNAP", "whole tree"),
    ("session_expiry", (1000, 4000, 200), 1200, "after 200 ms"),
    ("proposal_steps", (), ["write", "ack", "fsync"], "before it was on disk"),
    ("newleader_steps", (), ["write", "save_epoch", "fsync", "ack"], "saved the new"),
    ("newleader_steps", (), ["write", "ack", "fsync", "save_epoch"], "history before"),
    ("newleader_steps", (), ["write", "fsync", "ack", "save_epoch"], "it had saved"),
]


@pytest.mark.parametrize(("name", "args", "answer", "expected"), CASES)
def test_effect_names_what_the_server_did(name, args, answer, expected):
    effect = effect_of(rule_call(name, *args), answer)
    assert expected in text(effect, "en")
    assert text(effect, "zh") != text(effect, "en")


def test_every_rule_has_a_case():
    assert {name for name, *_ in CASES} == set(RULES)
