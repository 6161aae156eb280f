"""Every event is narrated with its reason, in both languages."""

import ast
import re
from pathlib import Path
from typing import Any, get_type_hints

import pytest

import labctl
from labctl.base.console.line import STORY, Line
from labctl.base.errors import LabError
from labctl.base.i18n.catalog import parse_catalog
from labctl.base.i18n.text import CATALOG, CHINESE, ENGLISH, LANGUAGES, Text, text
from labctl.core.events.cluster_state import (
    ClusterState,
    NodeState,
    advance,
    initial_state,
    with_peer,
)
from labctl.core.events.lab_events import LAB_EVENTS
from labctl.core.narration.narrator.narrate import NARRATORS, narrate
from node.events import events
from simulator.bugs.plant import BUGS
from tests.support.event_streams import (
    EPOCH_1,
    EventStream,
    election_decided,
    first_quorum,
    leader_killed,
    vote_from,
    votes_for_itself,
)
from tests.support.goldens import assert_matches_golden

GOLDEN_DIR = Path(__file__).parent / "golden"
EVENTS = [*events.EVENTS.values(), *LAB_EVENTS.values()]
_SAMPLE_VALUES: dict[Any, Any] = {
    int: 2,
    str: "text",
    bool: False,
    float: 1.0,
    tuple[str, ...]: ("a", "b"),
}


def sample(kind: type[Any]) -> object:
    return kind(*(_SAMPLE_VALUES.get(t, (1, 2)) for t in get_type_hints(kind).values()))


def lines(stream: EventStream, state: ClusterState) -> tuple[list[Line], ClusterState]:
    lines = []
    for record in stream.records:
        line = narrate(state, record)
        if line is not None:
            lines.append(line)
        state = advance(state, record)
    return lines, state


def narrate_as_text(
    stream: EventStream, state: ClusterState, lang: str, *, level: str = STORY
) -> list[str]:
    messages, _ = lines(stream, state)
    return [
        f"t+{line.at_ms / 1000:.2f} n{line.node} {text(line.what, lang)}"
        + (f" | {text(line.why, lang)}" if line.why else "")
        for line in messages
        if level != STORY or line.level == STORY
    ]


def cluster_led_by(leader: int) -> ClusterState:
    """Return a cluster whose three nodes serve under this leader in epoch 1."""
    state = initial_state((1, 2, 3), ())
    for sid in (1, 2, 3):
        is_leader = sid == leader
        state = with_peer(
            state,
            NodeState(
                sid,
                voter=True,
                up=True,
                state="LEADING" if is_leader else "FOLLOWING",
                phase="broadcast",
                leader=leader,
                epoch=1,
                serving=True,
                learners=frozenset({1, 2, 3} - {leader}) if is_leader else frozenset(),
                reported_unreachable=True,
            ),
        )
    return state


def test_every_published_event_has_a_narrator() -> None:
    assert set(NARRATORS) == set(EVENTS)


@pytest.mark.parametrize("kind", EVENTS, ids=lambda kind: kind.__name__)
@pytest.mark.parametrize("lang", LANGUAGES)
def test_every_event_can_be_narrated_in_every_language(
    kind: type[Any], lang: str
) -> None:
    stream = EventStream()
    stream.at(0.0, 1, sample(kind))
    (line,), _ = lines(stream, initial_state((1, 2, 3), ()))
    assert text(line.what, lang).strip()
    assert "{" not in text(line.what, lang)
    if line.why is not None:
        assert "{" not in text(line.why, lang)


@pytest.mark.parametrize("kind", EVENTS, ids=lambda kind: kind.__name__)
def test_narration_key_starts_with_the_event_name(kind: type[Any]) -> None:
    stream = EventStream()
    stream.at(0.0, 1, sample(kind))
    (line,), _ = lines(stream, initial_state((1, 2, 3), ()))
    assert line.what.key.split(".")[0] in (kind.__name__, "as-is")


def test_text_used_without_params_has_no_placeholders() -> None:
    for path in Path(labctl.__file__).parent.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        for key in re.findall(r'\b(?:Text|Note|Doubt)\("([^"]+)"\)', source):
            template = CATALOG[key][0].replace("{lab}", "")  # the screen knows it
            assert "{" not in template, f"{path.name}: {key}"


@pytest.mark.smoke
def test_every_lab_error_call_supplies_its_placeholders() -> None:
    calls = [
        call
        for path in Path(labctl.__file__).parent.rglob("*.py")
        if "LabError.of(" in (source := path.read_text(encoding="utf-8"))
        for call in ast.walk(ast.parse(source))
        if isinstance(call, ast.Call) and ast.unparse(call.func) == "LabError.of"
    ]
    assert calls
    for call in calls:
        params = {
            keyword.arg: keyword.value.value
            if isinstance(keyword.value, ast.Constant)
            else ""
            for keyword in call.keywords
        }
        if isinstance(call.args[0], ast.Constant) and None not in params:
            assert str(LabError.of(call.args[0].value, 1, **params))


def test_chinese_sentences_use_chinese_punctuation() -> None:
    for key, (_, chinese) in CATALOG.items():
        assert not re.search(r"[\u4e00-\u9fff][,;:?]", chinese), key


def test_lists_use_the_separator_of_their_language() -> None:
    suggestion = Text("usage.no-verb.near", {"verb": "kall", "names": ("kill", "call")})
    assert "kill, call" in text(suggestion, "en")
    assert "kill、call" in text(suggestion, "zh")


def narrated_keys() -> set[str]:
    """Return the catalog keys used to narrate two samples of each event."""
    stream = EventStream()
    others = {"on": True, "alone": True, "old_voters": (1,)}
    for kind in EVENTS:
        changes = {name: others[name] for name in kind._fields if name in others}
        stream.at(0.0, 1, sample(kind))
        stream.at(0.0, 1, sample(kind)._replace(**changes))
    narration = [narrate(cluster_led_by(1), record) for record in stream.records]
    return {
        phrase.key for line in narration for phrase in (line.what, line.why) if phrase
    }


def test_every_catalog_text_is_used() -> None:
    root = Path(labctl.__file__).parent
    sources = [*root.rglob("*.py"), *root.rglob("templates/*.html")]
    code = "\n".join(path.read_text() for path in sources)
    staged_check = (root / "classroom/assignments/staged/search.py").read_text()
    for part in ("election", "replication"):  # its keys begin with the part
        code += re.sub(r"\{[\w.]*part\}", part, staged_check)
    # f"lost.{why}", variant("short.{}"), or a narrator's "SessionRefused.{why}"
    key_prefix_pattern = r'(?:f"|variant\("|"(?=[A-Z]))([A-Za-z][A-Za-z.-]*\.)\{'
    # These are handed to the front end whole.
    page_prefix_pattern = r'_phrases\("([a-z]+\.)"\)'  # handed to the front end whole
    key_prefixes = (
        *set(re.findall(key_prefix_pattern, code)),
        *re.findall(page_prefix_pattern, code),
    )
    options = set(
        parse_catalog((root / "base/i18n/options.txt").read_text("utf-8"), "")
    )
    bug_keys = {f"bug.{name}" for name in BUGS}
    literals = set(code.split('"'))
    unused = []
    for key in set(CATALOG) - options - bug_keys - narrated_keys():
        names = {key, re.sub(r"\.(hint|free)$", "", key)}  # f"{key}.hint"
        names |= {name.replace("docker-run.", "compose.") for name in names}  # key_for
        if not (names & literals or key.startswith(key_prefixes)):
            unused.append(key)
    assert unused == []


@pytest.mark.parametrize("lang", LANGUAGES)
def test_first_quorum_narration_matches_the_golden_file(lang: str) -> None:
    narration = narrate_as_text(first_quorum(), initial_state((1, 2, 3), ()), lang)
    _assert_golden(f"narration-first-quorum.{lang}.txt", narration)


@pytest.mark.parametrize("lang", LANGUAGES)
def test_leader_crash_narration_matches_the_golden_file(lang: str) -> None:
    state = cluster_led_by(2)
    state = with_peer(state, NodeState(2, voter=True))
    _assert_golden(
        f"narration-leader-killed.{lang}.txt",
        narrate_as_text(leader_killed(), state, lang),
    )


def _assert_golden(name: str, narration: list[str]) -> None:
    assert_matches_golden(GOLDEN_DIR / name, "\n".join(narration) + "\n")


def test_vote_change_narration_names_the_deciding_rule() -> None:
    stream = EventStream()
    for reason, old_zxid, old_epoch in (
        ("higher id", 5, 1),  # the numbers decide, not what the server claims
        ("newer zxid", 5, 2),
        ("higher id", 7, 2),
        ("newer round", 9, 2),
        ("newer zxid", 9, 2),
    ):
        change = events.VoteChanged(3, 1, 2, reason, 2, old_zxid, 7, old_epoch, 2)
        stream.at(0.0, 1, change)
    reasons = [
        line.partition(" | ")[2]
        for line in narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    ]
    assert reasons == [
        "n2's vote is better: newer epoch 2, not 1",
        "n2's vote is better: same epoch 2, newer zxid 0x7, not 0x5",
        "n2's vote is better: same epoch 2, same zxid 0x7, higher id",
        "n2 is in the newer round 3: old votes do not count there, this one does",
        "changed rule: it lets n2's vote win, which ZooKeeper's rule would not",
    ]


@pytest.mark.parametrize(
    ("vote_round", "votes", "deviation"),
    [
        (2, (1, 2), ""),
        (1, (1, 2), "it counts n1 without such a vote in round 2"),
        (2, (2,), "it goes ahead without a majority"),
    ],
)
def test_narration_flags_an_election_result_that_contradicts_the_votes(
    vote_round, votes, deviation
):
    stream = EventStream()
    stream.at(0.0, 2, votes_for_itself(2, 2), vote_from(1, 2, vote_round))
    stream.at(0.2, 2, election_decided(2, 2, 2)._replace(votes=votes))
    line = narrate_as_text(stream, cluster_led_by(3), ENGLISH)[-1]
    assert line.partition("; changed rule: ")[2] == deviation


def test_follower_loss_narration_gives_the_remaining_count() -> None:
    stream = EventStream()
    stream.at(0.0, 2, events.LearnerLost(1, False, "closed", 2, 2, 3))
    (line,) = narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    assert "it still counts 2 of 3, and needs 2" in line


def test_replaced_follower_connection_is_narrated_as_a_reconnect() -> None:
    stream = EventStream()
    stream.at(0.0, 2, events.LearnerLost(1, False, "replaced", 3, 2, 3))
    (line,) = narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    assert line.endswith("it reconnected; it is already back")


def test_losing_the_majority_explains_why_the_leader_steps_down() -> None:
    stream = EventStream()
    stream.at(0.0, 2, events.LearnerLost(1, False, "closed", 1, 2, 3))
    stream.at(0.0, 2, events.LeadershipLost("no-quorum", (2,), 2))
    loss_line, second_line = narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    assert "no majority, may not lead" in loss_line
    assert "only 1 of 3 with it: n2; need 2" in second_line


@pytest.mark.parametrize(
    ("because", "mode", "reason"),
    [
        ("same", "DIFF", "same history, both end at 0x5"),
        ("behind", "DIFF", "sends only the recent writes"),
        ("ahead", "TRUNC", "truncate to 0x3"),
        ("unknown-tail", "TRUNC", "not in the leader's history: truncate to 0x3"),
        ("too-far-behind", "SNAP", "recent writes begin at 0x1"),
        ("other-epoch", "SNAP", "not among the leader's 0x1…0x9"),
        ("forced", "SNAP", "always send the whole tree"),
        ("a-reason-of-the-future", "SNAP", "a-reason-of-the-future"),
    ],
)
def test_each_sync_mode_is_narrated_with_its_reason(
    because: str, mode: str, reason: str
) -> None:
    stream = EventStream()
    stream.at(0.0, 2, events.SyncPlanned(1, mode, because, 5, 1, 9, 3, 0))
    (line,) = narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    assert mode in line
    assert reason in line


def test_every_sync_reason_has_a_text_in_both_languages() -> None:
    for reason in ("same", "behind", "ahead", "unknown-tail", "other-epoch"):
        assert len(CATALOG[f"SyncPlanned.{reason}"]) == len(LANGUAGES)


def test_late_server_with_a_higher_id_follows_the_current_leader() -> None:
    stream = EventStream()
    stream.at(
        0.0, 3, events.ElectionDecided("FOLLOWING", 1, 2, 0, 0, (1, 2), 2, 3, "join", 9)
    )
    (line,) = narrate_as_text(stream, cluster_led_by(2), ENGLISH)
    assert line.endswith("n2 already leads; a higher id does not overthrow it")


def test_peer_messages_are_narrated_only_at_protocol_level() -> None:
    stream = first_quorum()
    narration = narrate_as_text(stream, initial_state((1, 2, 3), ()), ENGLISH)
    protocol_lines = narrate_as_text(
        stream, initial_state((1, 2, 3), ()), ENGLISH, level="protocol"
    )
    assert not any("round 1: I am" in line for line in narration)
    assert any(
        "→ n1 round 1: I am LOOKING, votes n2" in line for line in protocol_lines
    )


def test_event_from_an_unknown_node_is_not_narrated() -> None:
    stream = EventStream()
    stream.at(0.0, 9, events.NewLeaderReceived(1))
    assert narrate_as_text(stream, cluster_led_by(2), ENGLISH, level="protocol") == []


def test_cluster_state_tracks_the_final_leader() -> None:
    _, state = lines(first_quorum(), initial_state((1, 2, 3), ()))
    leader = state.leader()
    assert leader is not None
    assert (leader.sid, leader.epoch, leader.learners) == (2, 1, frozenset({1, 3}))


def test_a_zxid_is_shown_as_zookeeper_prints_it() -> None:
    stream = EventStream()
    stream.at(0.0, 1, events.ElectionStarted(2, 1, EPOCH_1, 1))
    (line,) = narrate_as_text(stream, cluster_led_by(2), CHINESE)
    assert "0x100000000" in line


@pytest.mark.parametrize(
    ("lang", "expected"),
    [(ENGLISH, "session 0x7 reconnected here"), (CHINESE, "会话 0x7 重新连接到这里")],
)
def test_session_that_returns_to_its_server_has_not_moved(
    lang: str, expected: str
) -> None:
    stream = EventStream()
    stream.at(0.0, 3, events.SessionOpened(7, 4000, False, "127.0.0.1:5000"))
    stream.at(1.0, 3, events.SessionOpened(7, 4000, True, "127.0.0.1:5001"))
    (line,) = narrate_as_text(stream, cluster_led_by(1), lang)
    assert expected in line
