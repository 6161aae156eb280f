"""Collects labctl's explanations of a recording, and reports the false ones.

Sources: the narration during a command and in a replay, the captions and frames of the
page, the summary, each command's closing lines, `why` for the lab, for each node and
for each decision, and `votes`.
"""

import re
from bisect import bisect_right
from collections import Counter
from copy import copy

from labctl.base.console.line import STORY
from labctl.base.i18n.text import text
from labctl.cli.reports.why import document
from labctl.core.narration.answer import answer_lines
from labctl.core.narration.summary import Summary
from labctl.core.narration.timeline import Timeline, start_state
from labctl.core.narration.votes import change_reason, decision_texts, vote_rows
from labctl.core.narration.why import explain_event, explain_lab, explain_node
from labctl.web.pictures.entries import Entries
from tests.labctl.core.narration.reasons import (  # noqa: F401  (they register their claims)
    closing_claims,
    group_claims,
    peer_claims,
    summary_claims,
)
from tests.labctl.core.narration.reasons.claims import (
    Context,
    errors_in,
    errors_in_decision,
    old_and_new_vote,
    was_sent,
)
from tests.labctl.core.narration.reasons.facts import Facts, Vote

_GAP_PATTERN = re.compile(r"None\b|-9223372036854775808")  # the latter is NO_VOTE
_VOTING_PATTERN = re.compile(r"^votes? (for )?n\d")


class Checker:
    """Verifies every explanation that labctl gives for one recording."""

    def __init__(self, run, printed):
        """`printed` has what the commands said while `run` was recorded."""
        self.run = run
        self.live_lines = printed.lines
        self.closing_lines = list(printed.closing_lines)  # those not yet found true
        self.rows = []
        self.summary = Summary(self.rows.append)
        self.facts = Facts(run.voters, run.observers, run.records)
        self.timeline = Timeline(run)
        self.findings = []
        self.sentences = []  # all that were checked
        self.checked_counts = Counter()  # reasons, by source
        self.scene = {}
        self.number = 0
        self._check_for_gaps("closing", *printed.sentences)

    def check(self, command_end_times_ms):
        """Check every record; run `why` and `votes` at the end of each command."""
        pauses = {self._last_number_by(end_ms) for end_ms in command_end_times_ms}
        entries = Entries(start_state(self.run))
        for record in self.run.records:
            self.number += 1
            self.facts.take(record)
            sid = record.node or getattr(record.event, "sid", 0)
            context = Context(self.facts, sid, record.event)
            entry = entries.add(record)
            self._check_narration(entry, record, context)
            self._check_summary(context)
            self._check_closing_lines()
            self._check_page(entry, context)
            if context.kind == "ElectionDecided":
                self._check_answer(
                    "why --event", explain_event(self.timeline, self.number)
                )
            if self.number in pauses:
                self._check_questions()
        return self.findings

    def _report(self, source, sentence, faults):
        self.checked_counts[source] += 1
        self.sentences.append(sentence)
        self.findings += [f"e{self.number} {source}: {sentence!r}: {f}" for f in faults]
        self._check_for_gaps(source, sentence)

    def _check_for_gaps(self, source, *sentences):
        """Report the sentences that were given a missing value."""
        for sentence in filter(_GAP_PATTERN.search, map(str, sentences)):
            self.findings.append(f"e{self.number} {source}: {sentence!r}: has a gap")

    def _check_subject(self, source, what, context):
        """Check what a row says that its server does."""
        sentence = text(what, "en")
        self._check_for_gaps(source, sentence)
        if _VOTING_PATTERN.search(sentence):
            self._expect(source, sentence, is_true=self.facts.can_lead(context.sid))

    def _expect(self, source, sentence, *, is_true):
        self._report(source, sentence, () if is_true else ["false"])

    def _check_narration(self, entry, record, context):
        reasons = {}
        line = self.live_lines.get(record.id)
        if line is not None and line.why is not None:
            reasons[text(line.why, "en")] = "narration"
        if "why" in entry.get("line", ()):
            reasons[entry["line"]["why"][0]] = "narration"
        for sentence, source in reasons.items():
            self._report(source, sentence, errors_in_decision(sentence, context))

    def _check_summary(self, context):
        line = self.timeline.line(self.number)
        if line is None:
            return
        self._check_subject("narration", line.what, context)
        if line.level != STORY:
            return
        is_signal = context.kind in ("NodeEnded", "NodePaused")
        cluster = self.timeline.at(self.number - 1 if is_signal else self.number)
        self.summary.add(line, cluster)
        self.summary.flush()
        while self.rows:
            row = self.rows.pop()
            self._check_subject("summary", row.what, context)
            if row.why:
                sentence = text(row.why, "en")
                self._report("summary", sentence, errors_in_decision(sentence, context))
                if context.kind == "VoteChanged":
                    self._expect("summary", sentence, is_true=_is_current(context))

    def _last_number_by(self, at_ms):
        return bisect_right(self.run.records, at_ms, key=lambda record: record.at_ms)

    def _check_closing_lines(self):
        """Accept a line that is true now; report one that has had its last chance.

        The servers do not wait while the lab prints, so a line has from the last
        record that the lab had read until the time at which it was printed.
        """
        for line in list(self.closing_lines):
            first = self.timeline.number_of.get(line.narrated_id, 0)
            if self.number < first:
                return
            last = self._last_number_by(line.printed_ms)
            if self.number < self._last_lab_event_by(last):
                return
            errors = list(errors_in(line.sentence, Context(self.facts, 0, None)))
            if not errors or self.number >= last:
                self._report("closing", line.sentence, errors)
                self.closing_lines.remove(line)

    def _last_lab_event_by(self, number):
        """Return the number of the last lab event up to this record."""
        records = self.run.records
        return next(n for n in range(number, 0, -1) if not records[n - 1].node)

    def _check_page(self, entry, context):
        self.scene.update(entry.get("changes", {}).get("servers", {}))
        if caption := entry.get("caption"):
            sentence = " ".join(
                part[0] for part in (caption["what"], caption["why"]) if part
            )
            if context.kind == "ClientDid":
                self._expect(
                    "caption", sentence, is_true=_is_request(sentence, context.event)
                )
            else:
                self._report("caption", sentence, errors_in_decision(sentence, context))
        scene_node = self.scene.get(context.sid)
        if context.kind == "LeadershipLost":
            self._expect(
                "frame", "steps down", is_true=scene_node["state"] != "LEADING"
            )
        if scene_node and scene_node["state"] == "LOOKING" and scene_node["vote"]:
            election = context.election
            is_true = (
                not election.decision and election.vote.leader == scene_node["vote"]
            )
            self._expect("frame", f"votes for n{scene_node['vote']}", is_true=is_true)

    def _check_questions(self):
        run_so_far = self.run._replace(records=self.run.records[: self.number])
        timeline = Timeline(run_so_far, self.timeline)
        for reason in (
            explain_lab(timeline),
            *(explain_node(timeline, s) for s in self.facts.nodes),
        ):
            answer = self._check_answer("why", reason)
            for sentence in filter(None, (answer["state"], answer["repair"])):
                current_context = Context(self.facts, reason.sid, None)
                self._report("why", sentence, errors_in(sentence, current_context))
            self._check_short_answer(reason, timeline)
            self._check_for_gaps("why", answer["waiting"] or "")
        cluster = timeline.at(self.number)
        rows = vote_rows(cluster)
        for row in rows:
            sentence = text(change_reason(row, cluster), "en")
            self._expect(
                "votes", sentence, is_true=_is_vote_change(sentence, self.facts)
            )
        voters = {row.voter for row in rows}.intersection(cluster.voters)
        for decision in (line for s in voters for line in decision_texts(cluster, s)):
            sentence = text(decision, "en")
            if match := re.match(r"n(\d+) decides", sentence):
                node = self.facts.nodes[int(match[1])]
                facts = copy(self.facts)
                facts.set_voters(node.election.voters_at_decision)
                context = Context(facts, node.sid, node.election.decision)
                self._report("votes", sentence, errors_in_decision(sentence, context))

    def _check_short_answer(self, reason, timeline):
        """Verify what the default form of `why` says beyond the full one."""
        if not reason.number:
            return
        record = self.run.records[reason.number - 1]
        context = Context(self.facts, record.node, record.event)
        lines = answer_lines(reason, timeline)
        self._check_for_gaps("why", *(text(line, "en") for line in lines))
        short_lines = (line for line in lines if line.key.startswith("short."))
        for line in (*short_lines, *reason.failures):
            sentence = text(line, "en")
            self._report("why", sentence, errors_in(sentence, context))
        for row in reason.votes:
            if row.own:
                own = Vote(row.own.epoch, row.own.zxid, row.voter)
                is_true = own in self.facts.nodes[row.voter].own_votes
                self._expect("why", f"its own data: {own}", is_true=is_true)

    def _check_answer(self, source, reason):
        """Verify the vote count, rules and ballots in a `why` explanation."""
        answer = document(reason, "en")
        if not reason.number:
            return answer
        record = self.run.records[reason.number - 1]
        context = Context(self.facts, record.node, record.event)
        if sentence := answer["count"]:
            self._report(source, sentence, errors_in_decision(sentence, context))
        for sentence in answer["rules"]:
            self._report(source, sentence, errors_in(sentence, context))
        for row in answer["votes"]:
            self._expect(source, row, is_true=_is_ballot(row, context))
        for fault in _faults_without_their_end(reason.chain, self.run.records):
            self._report(source, f"how it came to this: {fault}", ["omits the heal"])
        return answer


def _faults_without_their_end(chain, records):
    """Return the faults that a history shows as lasting, although they were healed."""

    def faults_in(records, *kinds):
        events = [r.event for r in records if type(r.event).__name__ in kinds]
        return {event.fault.partition(">")[0] for event in events}

    shown = [step.record for step in chain]
    past = records[: chain[-1].number] if chain else ()
    healed = faults_in(shown, "FaultSet") & faults_in(past, "FaultHealed")
    return healed - faults_in(shown, "FaultHealed", "LinkFaultCleared")


def _is_current(context):
    """Return whether an adopted vote still describes its candidate's data."""
    candidate = context.facts.nodes[context.event.new_leader]
    return not (candidate.serving and candidate.epoch > context.event.new_epoch)


def _is_request(sentence, event):
    """Return whether a caption shows a value as part of the right request or reply."""
    name = re.sub(r"0{2,9}(?=\d+$)", "…", event.path.rpartition("/")[2])
    if event.op == "create" and "…" not in name:  # the server may have numbered it
        sentence = re.sub(rf"(?<={re.escape(name)})…\d+", "", sentence)
    if event.op == "children" and event.result.startswith("ok"):
        return f"ls {event.path} The server lists" in sentence
    if sentence.startswith(("The client hears", "A client reads")):
        is_write = sentence.startswith("The client hears")
        is_correct = event.result.startswith("ok") and is_write == (event.op != "get")
        return is_correct and f"{name}={event.value}".rstrip("=")[:15] in sentence
    if sentence.startswith("The client gets no answer"):
        return event.result == "unknown" and name[:15] in sentence
    if "not found" in sentence:
        return event.result == "NO_NODE" and name[:15] in sentence
    request, _, answer = sentence.partition(" The answer: ")
    if event.op == "get" and event.result.startswith("ok"):
        return request.endswith(f"get {event.path}") and event.value in answer
    sent = event.op != "set" or request.endswith(f"{event.path} {event.value}")
    if match := re.fullmatch(
        r"(.*)\. That zxid is change (\d+) of epoch (\d+)\.", answer
    ):
        zxid = (int(match[3]) << 32) + int(match[2])
        return sent and match[1] == event.result == f"ok {zxid:#x}"
    return sent and answer == re.sub("^ok .*", "ok", event.result)


def _is_ballot(row, context):
    """Return whether a row of `why` matches the votes that the node received."""
    election = context.election
    voter = row["voter"]
    vote = Vote(row["epoch"], int(row["zxid"], 0), row["leader"])
    if voter == context.sid:
        return row["heard"] and vote == election.vote
    if row["heard"]:
        return was_sent(election, voter, vote)
    return not election.heard_from(voter)


_VOTE_CHANGE_CHECKS = {
    r"has a newer epoch, (\d+)": lambda old, new, n: n == new.epoch > old.epoch,
    r"has a newer zxid, (\w+)": lambda old, new, n: (
        old.epoch == new.epoch and n == new.zxid > old.zxid
    ),
    r"a changed rule lets n(\d+)'s vote win": lambda old, new, n: (
        new < old and n == new.leader
    ),
    r"same epoch, same zxid, n(\d+) has the higher id": lambda old, new, n: (
        (old.epoch, old.zxid) == (new.epoch, new.zxid) and n == new.leader > old.leader
    ),
}


def _is_vote_change(sentence, facts):
    """Return whether a row of `votes` describes a change that was recorded."""
    node = facts.nodes[int(re.match(r"n(\d+)", sentence)[1])]
    election = node.election
    if own_vote_match := re.search(
        r"votes for itself: epoch (\d+), zxid (\w+)", sentence
    ):
        return (
            Vote(int(own_vote_match[1]), int(own_vote_match[2], 0), node.sid)
            in node.own_votes
        )
    if "cannot be elected" in sentence:
        return not facts.can_lead(node.sid)
    if join_match := re.search(r"hears that n(\d+) leads already", sentence):
        decision = election.decision
        return (decision.how, decision.leader) == ("join", int(join_match[1]))
    sender = re.search(r"heard n(\d+):", sentence)
    changes = [c for c in election.changes if sender and c.heard_from == int(sender[1])]
    if newer := re.search(r"the round is (\d+), old votes are void", sentence):
        return any(change.round == int(newer[1]) for change in changes)
    for pattern, predicate in _VOTE_CHANGE_CHECKS.items():
        if match := re.search(pattern, sentence):
            return any(
                predicate(*old_and_new_vote(c), int(match[1], 0)) for c in changes
            )
    return False
