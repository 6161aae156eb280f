"""`labctl explain TERM`: a definition, references, and an example from the lab."""

import difflib
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.content import Styled
from labctl.base.console.results import Json, Result
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import LANGUAGES, Text, text, text_or_literal
from labctl.core.events.cluster_state import ClusterState, NodeState, initial_state
from labctl.core.events.log_comparison import count, doomed
from labctl.core.events.recording import Recording
from labctl.core.events.sessions import Sessions
from labctl.core.glossary.index import QUESTION_CHARS_MAX, question_words
from labctl.core.glossary.questions import best_term, matches
from labctl.core.glossary.terms import EXPERIMENTS, TERMS, THEMES
from node.events import events
from node.zxid import counter_of, epoch_of, show

_WORD_EDGE = r"(?:(?<![a-z])|(?![a-z]))"  # Chinese has no spaces between words
_COMPARING_WORDS = re.compile(
    r"\b(?:differ\w*|compar\w*|between|versus|vs)\b|区别|不同|差别|比较"
)


class ExampleSource(NamedTuple):
    """The recording and cluster state that an example is taken from."""

    recording: Recording
    cluster: ClusterState


def is_term(word: str) -> bool:
    """Return whether the glossary has this name or alias."""
    return word.strip().casefold() in _names()


def find_term(word: str, other_names: Iterable[str] = ()) -> str:
    """Resolve a name or alias, ignoring case, to the glossary term's name.

    `other_names` are extra candidates for the "did you mean" suggestion.
    """
    names = _names()
    folded_name = word.strip().casefold()
    if folded_name in names:
        return names[folded_name]
    names = names | {other.casefold(): other for other in other_names}
    similar = difflib.get_close_matches(folded_name[:80], names, n=3, cutoff=0.6)
    suggestions = [match.term for match in matches(word)] + [
        names[name] for name in similar
    ]
    hint = Text("explain.near" if suggestions else "explain.all")
    for name in list(dict.fromkeys(suggestions))[:3]:
        hint = Text("explain.choice", {"above": hint, **suggestion(name)})
    raise LabError(Text("explain.unknown", {"term": word[:80]}), hint, NO_MATCH)


def suggestion(name: str) -> dict[str, Any]:
    """Return the text parameters of a "did you mean" suggestion."""
    return {"term": name, "title": text_or_literal(f"heading.{name}", name)}


def term_for_question(question: str) -> str | None:
    """Return the term that answers a question; None if none is likely to."""
    return None if is_name(question) else best_term(question)


def named_terms(question: str) -> list[str]:
    """Return the terms that a question names, if it asks about little else."""
    names = _names()
    longest_first = "|".join(map(re.escape, sorted(names, key=len, reverse=True)))
    pattern = re.compile(rf"{_WORD_EDGE}({longest_first})(?:e?s)?{_WORD_EDGE}")
    question = _COMPARING_WORDS.sub(" ", question[:QUESTION_CHARS_MAX].casefold())
    terms = dict.fromkeys(names[name] for name in pattern.findall(question))
    terms.pop("ZooKeeper", None)  # any question may name it
    other_words = question_words(pattern.sub(" ", question))
    return list(terms) if len(terms) > 2 * len(other_words) else []


def is_name(question: str) -> bool:
    """Return whether the question is a single word, so probably a term's name."""
    return bool(re.fullmatch(r"[!-~]*", question))


def _names() -> dict[str, str]:
    names = {name.casefold(): name for name in TERMS}
    for name, term in TERMS.items():
        for alias in filter(None, term.aliases.split(",")):
            names.setdefault(alias.casefold(), name)
    return names


@dataclass
class TermList(Result):
    """All terms of the glossary."""

    def show(self, console: Console) -> None:
        """Print the terms by theme."""
        for theme, terms in THEMES.items():
            console.heading(Text(f"theme.{theme}"))
            console.print(" · ".join(terms))
        console.suggest(Text("explain.next.term"), Text("explain.next.question"))

    def document(self, console: Console) -> Json:
        """Return the terms by theme."""
        return {"themes": {theme: list(terms) for theme, terms in THEMES.items()}}


@dataclass
class TermEntry(Result):
    """One term of the glossary."""

    name: str
    example: Text | None = None  # from the user's lab
    lab_is_up: bool = False
    alternatives: Sequence[str] | None = None  # None: the question surely means this

    def show(self, console: Console) -> None:
        """Print the definition, an experiment to try, and further reading."""
        term = TERMS[self.name]
        console.heading(Text(f"heading.{self.name}"))
        console.print(Text(f"term.{self.name}"))
        if self.example is not None:
            console.gap()
            console.print(Text("explain.live", {"example": self.example}))
        console.gap()
        console.field("source", term.source_file)
        console.field("reference", term.reference)
        console.field("related", term.related.replace(" ", " · "))
        self.show_experiment(console)
        if self.alternatives is not None:
            console.gap()
            console.warning(Text("explain.guessed"))
            others = map(suggestion, self.alternatives)
            console.suggest(*(Text("explain.other", it) for it in others), label="or")

    def show_experiment(self, console: Console) -> None:
        """Print the commands that show the term in a lab, if there are any."""
        commands = _demo_commands(self.name, console.lab, lab_is_up=self.lab_is_up)
        console.suggest(*(Styled(line, COMMAND) for line in commands), label="try-it")

    def document(self, console: Console) -> Json:
        """Return the entry in both languages."""
        term = TERMS[self.name]
        example = self.example
        return {
            "term": self.name,
            "text": {lang: text(Text(f"term.{self.name}"), lang) for lang in LANGUAGES},
            "example": example and {lang: text(example, lang) for lang in LANGUAGES},
            "source": term.source_file,
            "elsewhere": term.reference,
            "related": term.related.split(),
            "experiment": _demo_commands(self.name, "", lab_is_up=False),
        }


def _demo_commands(name: str, lab: str, *, lab_is_up: bool) -> list[str]:
    commands = EXPERIMENTS.get(name, ())
    if commands and not lab_is_up and not commands[0].startswith(("ex ", "play")):
        commands = ("up", *commands)
    return [f"labctl {command}{lab}" for command in commands]


def live_example(name: str, source: ExampleSource) -> Text | None:
    """Return an example of the term from the lab; None if it has none."""
    if name in _EVENT_OF_TERM:
        return _describe_occurrences(source, name)
    build_example = _EXAMPLES.get(name)
    return build_example(source) if build_example else None


def _zxid_example(source: ExampleSource) -> Text | None:
    peer = max(source.cluster.peers.values(), key=lambda p: p.log.last)
    if not (zxid := peer.log.last):
        return None
    params = {"epoch": epoch_of(zxid), "counter": counter_of(zxid)}
    return Text("live.zxid", {"sid": peer.sid, "zxid": show(zxid), **params})


def _quorum(source: ExampleSource) -> Text:
    alive = [peer for peer in source.cluster.alive() if peer.voter]
    params = {"voters": source.cluster.voter_count, "need": source.cluster.need}
    return Text("live.quorum", {"alive": len(alive), **params})


def _leader_example(source: ExampleSource) -> Text:
    leader = source.cluster.leader()
    if leader is None:
        return Text("live.no-leader")
    params = {"sid": leader.sid, "epoch": leader.epoch}
    return Text("live.leader", {**params, "learners": leader.learners})


def _observers_example(source: ExampleSource) -> Text:
    return Text("live.observers", {"sids": source.recording.observers})


def _epochs(source: ExampleSource) -> Text:
    peer = _example_node(source)
    params = {"accepted": peer.accepted_epoch, "current": peer.current_epoch}
    return Text("live.epochs", {"sid": peer.sid, **params})


def _election_round_example(source: ExampleSource) -> Text | None:
    votes = [peer.ballots.vote for peer in source.cluster.peers.values()]
    rounds = [vote.round for vote in votes if vote is not None]
    return Text("live.round", {"round": max(rounds)}) if rounds else None


def _election_time_example(source: ExampleSource) -> Text | None:
    for peer in source.cluster.peers.values():
        if (decision := peer.ballots.decided) is not None and decision.how == "vote":
            params = {"sid": peer.sid, "took": decision.took_ms}
            return Text("live.took", {**params, "leader": decision.leader})
    return None


def _log(source: ExampleSource) -> Text:
    peer = _example_node(source)
    return Text("live.log", {"sid": peer.sid, "count": count(peer.log.logged)})


def _uncommitted_example(source: ExampleSource) -> Text:
    cluster = source.cluster
    lost_counts = {
        peer.sid: count(doomed(peer.log, cluster.agreed, cluster.epoch))
        for peer in cluster.peers.values()
    }
    worst_sid = max(lost_counts, key=lambda sid: lost_counts[sid])
    return Text("live.doomed", {"sid": worst_sid, "count": lost_counts[worst_sid]})


def _sessions_example(source: ExampleSource) -> Text:
    run = source.recording
    sessions = Sessions.of(run.records, initial_state(run.voters, run.observers))
    return Text("live.sessions", {"count": len(sessions.connected())})


def _faults_example(source: ExampleSource) -> Text:
    active = source.cluster.faults
    if not active:
        return Text("live.no-faults")
    return Text("live.faults", {"faults": tuple(active)})


def _tick_example(source: ExampleSource) -> Text | None:
    for record in source.recording.records:
        if isinstance(record.event, events.NodeStarted):
            tick = record.event.tick_ms
            init_limit = record.event.init_limit
            params = {"tick": tick, "init": init_limit, "sync": record.event.sync_limit}
            return Text("live.tick", {**params, "patience": tick * params["sync"]})
    return None


def _example_node(source: ExampleSource) -> NodeState:
    return source.cluster.leader() or next(iter(source.cluster.peers.values()))


def _describe_occurrences(source: ExampleSource, term: str) -> Text:
    """Describe how often, and when last, a glossary term's event was recorded."""
    occurrences = [
        (number, record.node)
        for number, record in enumerate(source.recording.records, start=1)
        if isinstance(record.event, _EVENT_OF_TERM[term])
        and _matches_term(record.event, term)
    ]
    if not occurrences:
        return Text("live.unseen")
    number, sid = occurrences[-1]
    return Text("live.seen", {"count": len(occurrences), "number": number, "sid": sid})


def _matches_term(event: Any, term: str) -> bool:
    """Return whether a packet or sync event is of the kind that the term names."""
    if term in _PACKET_TYPES:
        return bool(event.type == term)
    return term not in _SYNC_MODES or event.mode == term


_SYNC_MODES = ("DIFF", "TRUNC", "SNAP")
_PACKET_TYPES = ("FOLLOWERINFO", "LEADERINFO", "ACKEPOCH", "NEWLEADER", "UPTODATE")
_EVENT_OF_TERM: Mapping[str, type] = {
    **dict.fromkeys(_PACKET_TYPES, events.PacketSent),
    **dict.fromkeys(_SYNC_MODES, events.SyncPlanned),
    "PROPOSAL": events.TxnsProposed,
    "ACK": events.TxnsLogged,
    "COMMIT": events.TxnsCommitted,
    "group-commit": events.TxnsLogged,
    "vote": events.VoteChanged,
    "rule": events.VoteChanged,
    "notification": events.NotificationSent,
    "election": events.ElectionDecided,
    "LOOKING": events.ElectionStarted,
    "dialing": events.ConnectionYielded,
    "snapshot": events.SnapshotTaken,
    "fsync": events.TxnsLogged,
    "recovery": events.Recovered,
    "discovery": events.EpochProposed,
    "synchronization": events.SyncPlanned,
    "broadcast": events.TxnsCommitted,
}
_EXAMPLES: Mapping[str, Callable[[ExampleSource], Text | None]] = {
    **dict.fromkeys(("zxid", "transaction"), _zxid_example),
    **dict.fromkeys(
        ("quorum", "majority", "even", "ensemble", "voter", "split-brain"), _quorum
    ),
    **dict.fromkeys(("leader", "follower", "learner", "join", "Zab"), _leader_example),
    **dict.fromkeys(("observer", "INFORM"), _observers_example),
    **dict.fromkeys(("epoch", "acceptedEpoch", "currentEpoch", "fencing"), _epochs),
    "round": _election_round_example,
    "finalize": _election_time_example,
    **dict.fromkeys(("log", "committed"), _log),
    "ghost": _uncommitted_example,
    **dict.fromkeys(("session", "ephemeral", "watch", "lock"), _sessions_example),
    **dict.fromkeys(("partition", "crash", "FIFO"), _faults_example),
    **dict.fromkeys(("tick", "initLimit", "syncLimit", "PING", "pause"), _tick_example),
}
