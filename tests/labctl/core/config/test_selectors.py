"""Node selectors such as `leader` and `follower:1`."""

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.execution.sandbox import Sandbox

SELECTABLE_NODES = [
    SelectableNode(1, voter=True, up=True, state="FOLLOWING"),
    SelectableNode(2, voter=True, up=True, state="LEADING"),
    SelectableNode(3, voter=True, up=False, state=""),
    SelectableNode(4, voter=False, up=True, state="OBSERVING"),
    SelectableNode(5, voter=True, up=True, state="FOLLOWING"),
]


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        (["2"], (2,)),
        (["n2"], (2,)),
        (["1,3"], (1, 3)),
        (["1", "3"], (1, 3)),
        (["1-3"], (1, 2, 3)),
        (["leader"], (2,)),
        (["followers"], (1, 5)),
        (["follower:1"], (1,)),
        (["follower:2"], (5,)),
        (["observers"], (4,)),
        (["voters"], (1, 2, 3, 5)),
        (["up"], (1, 2, 4, 5)),
        (["down"], (3,)),
        (["all"], (1, 2, 3, 4, 5)),
        (["!2"], (1, 3, 4, 5)),
        (["!leader"], (1, 3, 4, 5)),
        (["not:2"], (1, 3, 4, 5)),
        (["voters", "not:leader"], (1, 3, 5)),
        (["voters", "up"], (1, 2, 5)),
        (["followers", "!1"], (5,)),
        (["leader,3"], (2, 3)),
        (["1", "5", "followers"], (1, 5)),
        (["leader", "follower:1"], (1, 2)),
        (["follower:2", "4"], (4, 5)),
        (["1", "leader", "voters"], (1, 2)),
    ],
)
def test_selector_resolves_to_the_expected_nodes(
    words: list[str], expected: tuple[int, ...]
) -> None:
    assert select(words, SELECTABLE_NODES) == expected


@pytest.mark.parametrize(
    ("words", "code"),
    [
        ([], 2),  # never an implicit all
        (["boss"], 2),
        (["follower:one"], 2),
        (["9"], 4),
        (["1,9"], 4),  # one unknown among known ones is an error, not silence
        (["1-9"], 4),
        (["3-1"], 4),
        (["follower:3"], 4),
        (["follower:0"], 4),
        (["leader", "down"], 4),
        (["1", "follower:3"], 4),  # one of two is not silence either
    ],
)
def test_unmatched_or_invalid_selector_fails_with_a_hint(
    words: list[str], code: int
) -> None:
    with pytest.raises(LabError) as raised:
        select(words, SELECTABLE_NODES)
    assert raised.value.code == code
    assert raised.value.hint is not None


def test_empty_selection_is_not_reported_as_a_missing_leader() -> None:
    with pytest.raises(LabError) as raised:
        select(["leader", "down"], SELECTABLE_NODES)
    assert raised.value.message.key == "target.empty"


def test_leader_selector_without_a_leader_has_a_specific_error() -> None:
    with pytest.raises(LabError) as raised:
        select(["leader"], [SelectableNode(1, voter=True, up=True, state="LOOKING")])
    assert raised.value.message.key == "target.no-leader"
    assert raised.value.code == 4


@pytest.mark.parametrize(
    ("lang", "hint"),
    [
        ("en", "follower selects n1, n3; follower:1 picks one"),
        ("zh", "follower 选中了 n1、n3；只选一个请写 follower:1"),
    ],
)
def test_singular_role_that_selects_several_nodes_says_so(lang: str, hint: str) -> None:
    with Sandbox() as sandbox:
        sandbox.run("up")
        assert sandbox.run(f"kill follower --lang {lang}").out.count(hint) == 1


@pytest.mark.parametrize(
    ("selectors", "roles"),
    [
        (["observer"], ["observer"]),
        (["leader,follower"], ["follower"]),
        (["followers"], []),
        (["follower:1", "follower:2"], []),
        (["leader,observer", "up"], []),  # only one observer is up
    ],
)
def test_only_a_singular_role_gets_the_hint(
    selectors: list[str], roles: list[str]
) -> None:
    hints: list[Text] = []
    nodes = [*SELECTABLE_NODES, SelectableNode(6, voter=False, up=False, state="")]
    select(selectors, nodes, hints.append)
    assert [hint.params["role"] for hint in hints] == roles
