"""Verifies each factual claim in the English text of an explanation.

A claim is a pattern and a function that verifies it against the recording.  Text that
matches no pattern may only repeat its event's numbers, without comparing or counting.
A new kind of explanation therefore fails until a claim is added for it.
"""

import re
from typing import NamedTuple

from labctl.web.pictures.writes import label_of
from node.election.machine import FINALIZE_WAIT_MS
from tests.labctl.core.narration.reasons.facts import Facts, Vote

CLAIMS = []
_NUMBER_PATTERN = re.compile(r"0x[0-9a-f]+|\d+")
_JUDGEMENT_PATTERN = re.compile(
    r"majority|quorum(?! port)|better|best|newer|higher|highest|same|too few|enough"
    r"|\d of \d|more than|changed rule|leads|nobody may"
    # What happened to another process, or will happen next.
    r"|exited|died|crashed|is down|[Nn]ot running|is listening|already back"
    r"|stays (the )?leader|found it|was the leader|serves nobody|survive"
)
_JUSTIFICATION_PATTERN = re.compile(
    r": a majority(?! of \d)|still a majority|more than half|may serve|no better vote"
    r"|majority says|majority already|no majority|may not lead|must stop leading"
)
_PLACEHOLDER_PATTERNS = {
    "<N>": r"n(\d+)",
    "<#>": r"(\d+)",
    "<Z>": r"(0x[0-9a-f]+)",
    "<L>": r"(n\d+(?:, n\d+)*)",
}


class Context(NamedTuple):
    """The event and recorded facts that an explanation is checked against."""

    facts: Facts
    sid: int
    event: object  # None: the present state
    text: str = ""  # the reason that is being checked

    @property
    def node(self):
        return self.facts.nodes[self.sid]

    @property
    def election(self):
        return self.node.election

    @property
    def kind(self):
        return type(self.event).__name__


def claim(*patterns):
    """Register a claim pattern; <N> is a node, <#> a number, <Z> a zxid, <L> nodes."""

    def register(check):
        for pattern in patterns:
            parts = re.findall("<[N#ZL]>", pattern)
            regex = re.sub(
                "<[N#ZL]>", lambda part: _PLACEHOLDER_PATTERNS[part[0]], pattern
            )
            CLAIMS.append((re.compile(regex), parts, check))
        return check

    return register


def errors_in(text, context):
    """Yield the false or unsupported claims in an explanation's text."""
    rest = text
    context = context._replace(text=text)
    for regex, parts, check in CLAIMS:
        if match := regex.search(rest):
            values = map(_parse_value, parts, match.groups())
            if not check(context, *values):
                yield f"false ({check.__name__}): {match[0]!r}"
            rest = rest.replace(match[0], " ", 1)
    if word := _JUDGEMENT_PATTERN.search(rest):
        yield f"no claim covers {word[0]!r}"
    # The digits in a write's label are true if a leader has proposed that write.
    labels = {label_of(request) for request in context.facts.requests.values()}
    labels |= {f"×{size}" for size in context.facts.batch_sizes}
    for label in sorted(filter(_NUMBER_PATTERN.search, labels), key=len, reverse=True):
        if label in rest:
            rest = re.sub(rf"(?<!\S){re.escape(label)}(?!\w)", " ", rest)
    if numbers := set(_NUMBER_PATTERN.findall(rest)):
        for number in numbers - _numbers_of(context):
            yield f"{number} is not in the event"


def errors_in_decision(text, context):
    """Yield the errors in the explanation of a server's decision, legal or not."""
    yield from errors_in(text, context)
    if broken := broken_rules(context):
        if "changed rule" not in text:
            yield f"does not say that a rule was changed ({', '.join(sorted(broken))})"
        if word := _JUSTIFICATION_PATTERN.search(text):
            yield f"justifies a changed rule: {word[0]!r}"


def _parse_value(part, text):
    if part == "<L>":
        return {int(name[1:]) for name in text.split(", ")}
    return int(text, 0)


def _numbers_of(context):
    fields = (context.sid, *(context.event or ()))
    ints = [value for value in fields if isinstance(value, int)]
    return {
        *_NUMBER_PATTERN.findall(str(fields)),
        *(f"{value % 2**64:#x}" for value in ints),
    }


def counted_and_eligible(context):
    """Return the servers that a decision counted, and those it could legally count."""
    event = context.event
    node = context.node
    match context.kind:
        case "ElectionDecided" | "QuorumAgreed":
            return set(event.votes), {node.sid, *node.election.supporters()}
        case "EpochProposed":
            return set(event.heard), {node.sid, *node.reported}
        case "LeaderEstablished":
            return set(event.sids), {node.sid, *node.acks}
        case "LearnerLost":  # it names no servers, so it supports no claim about them
            return set(), set()
        case _:
            return set(event.synced), {node.sid, *node.reported}


def broken_rules(context):
    """Return the protocol rules that the server violated in this event."""
    event = context.event
    majority = context.facts.majority
    is_quorum = context.facts.is_quorum
    has_wrong_need = majority is not None and getattr(event, "need", 0) != majority
    broken = set()
    if context.kind == "LearnerLost":
        is_wrong = has_wrong_need and event.have < event.voters
        return {"need"} if is_wrong and not event.observer else set()
    if context.kind == "LeadershipLost":
        if event.why == "no-quorum" and is_quorum(event.synced):
            broken.add("gives up")
        if not event.why.endswith(("quorum", "acks")):
            return broken
    elif context.kind in _QUORUM_DECISIONS:
        counted_sids, eligible_sids = counted_and_eligible(context)
        if counted_sids - eligible_sids:
            broken.add("unproven")
        if not is_quorum(counted_sids):
            broken.add("too few")
    else:
        return broken
    return broken | ({"need"} if has_wrong_need else set())


_QUORUM_DECISIONS = (
    "ElectionDecided",
    "QuorumAgreed",
    "EpochProposed",
    "LeaderEstablished",
)

# --- changed rules ------------------------------------------------------------------


@claim("changed rule: a majority of <#> (?:is|should be) <#>")
def quorum_size_was_changed(c, voters, majority):
    quorum_size = getattr(c.event, "need", c.facts.need)
    expected = (len(c.facts.voters), c.facts.majority)
    return (voters, majority) == expected and quorum_size != majority


@claim("changed rule: these servers need <#>, a majority of <#> is <#>")
def effective_quorum_size(c, need, voters, majority):
    return need == c.facts.need and quorum_size_was_changed(c, voters, majority)


@claim("changed rule: it goes ahead without a majority")
def decided_with_too_few(c):
    return "too few" in broken_rules(c)


@claim("changed rule: it lets <N>'s vote win, which ZooKeeper's rule would not")
def adopted_worse_vote(c, winner):
    old, new = old_and_new_vote(c.event)
    return new < old and new.leader == winner


@claim("changed rule: it gives up although it has a majority")
def gave_up_despite_quorum(c):
    return "gives up" in broken_rules(c)


@claim(
    "changed rule: it counts <L> without such a vote in round <#>",
    "changed rule: it counts <L> without an ACK of NEWLEADER",
)
def counted_ineligible_servers(c, missing, round_=None):
    counted_sids, eligible_sids = counted_and_eligible(c)
    return missing == counted_sids - eligible_sids and round_ in (
        None,
        c.election.round,
    )


# --- comparisons of votes -----------------------------------------------------------


def _rival_votes(c, loser):
    """Return a rival's votes that this node received in its current round."""
    if loser == c.sid or c.election.heard_from(loser):
        return c.facts.nodes[loser].own_votes
    return set()


@claim("over <N>: <N>'s vote is better: newer epoch <#>, not <#>")
def rival_lost_on_epoch(c, loser, winner, new, old):
    is_own_vote = c.election.vote
    is_known = any(vote.epoch == old for vote in _rival_votes(c, loser))
    return (
        is_known
        and new > old
        and (is_own_vote.leader, is_own_vote.epoch) == (winner, new)
    )


@claim("over <N>: <N>'s vote is better: same epoch <#>, newer zxid <Z>, not <Z>")
def rival_lost_on_zxid(c, loser, winner, epoch, *zxids):
    new, old = zxids
    is_known = Vote(epoch, old, loser) in _rival_votes(c, loser)
    return is_known and new > old and c.election.vote == Vote(epoch, new, winner)


@claim("over <N>: <N>'s vote is better: same epoch <#>, same zxid <Z>, higher id")
def rival_lost_on_id(c, loser, winner, epoch, zxid):
    is_known = Vote(epoch, zxid, loser) in _rival_votes(c, loser)
    return is_known and winner > loser and c.election.vote == Vote(epoch, zxid, winner)


@claim("<N> has no vote from <L> in round <#>: nothing to compare")
def rivals_unheard(c, sid, rivals, round_):
    silent = not any(c.election.heard_from(rival) for rival in rivals)
    return silent and (sid, round_) == (c.sid, c.election.round)


@claim(r"<N> reaches only <#> of <#> voters \(<L>\), and a majority is <#>")
def reaches_a_minority(c, sid, *numbers):
    count, voters, reached, majority = numbers
    facts = c.facts
    running = facts.running() & facts.voters
    expected = {voter for voter in running if facts.can_exchange_votes(sid, voter)}
    sizes = (len(expected), len(facts.voters), facts.majority)
    is_right = reached == expected and (count, voters, majority) == sizes
    return is_right and not facts.is_quorum(reached)


@claim("<N> reaches none of the <#> voters")
def reaches_nobody(c, sid, voters):
    return reaches_a_minority(c, sid, 0, voters, set(), c.facts.majority)


def old_and_new_vote(change):
    old = Vote(change.old_epoch, change.old_zxid, change.old_leader)
    return old, Vote(change.new_epoch, change.new_zxid, change.new_leader)


def was_sent(election, sender, vote):
    return any((r.sender, r.vote) == (sender, vote) for r in election.received)


def _was_adopted(c, old, new):
    was_heard = was_sent(c.election, c.event.heard_from, new) or new.leader == c.sid
    return was_heard and new > old and (old, new) == old_and_new_vote(c.event)


@claim("<N>'s vote is better: newer epoch <#>, not <#>")
def adopted_vote_with_newer_epoch(c, winner, new, old):
    before = Vote(old, c.event.old_zxid, c.event.old_leader)
    return new > old and _was_adopted(c, before, Vote(new, c.event.new_zxid, winner))


@claim("<N>'s vote is better: same epoch <#>, newer zxid <Z>, not <Z>")
def adopted_vote_with_higher_zxid(c, winner, epoch, new, old):
    before = Vote(epoch, old, c.event.old_leader)
    return new > old and _was_adopted(c, before, Vote(epoch, new, winner))


@claim("<N>'s vote is better: same epoch <#>, same zxid <Z>, higher id")
def adopted_vote_with_higher_id(c, winner, epoch, zxid):
    before = Vote(epoch, zxid, c.event.old_leader)
    return _was_adopted(c, before, Vote(epoch, zxid, winner))


@claim(
    "<N> is in the newer round <#>: old votes do not count there, this one does",
    "<N> is already in round <#>: ballots of older rounds do not count",
)
def joined_newer_round(c, sender, round_):
    last = c.election.received[-1]
    is_newer_round = c.kind != "RoundJoined" or round_ > c.event.old_round
    return is_newer_round and (last.sender, last.round) == (sender, round_)


@claim("<N> votes for <N>; it has no vote of its own")
def observer_heard(c, sender, leader):
    last = c.election.received[-1]
    was_heard = (last.sender, last.vote.leader) == (sender, leader)
    return was_heard and not c.facts.can_lead(c.sid)


@claim(r"votes for itself \(epoch <#>, zxid <Z>\);")
def is_own_weighted_vote(c, epoch, zxid):
    return c.election.vote == Vote(epoch, zxid, c.sid)


@claim(r"votes for itself \(epoch <#>, zxid <Z>\): 1 of <#>, needs <#>")
def is_own_vote(c, epoch, zxid, voters, need):
    sizes = (len(c.facts.voters), c.facts.need)
    return c.election.vote == Vote(epoch, zxid, c.sid) and (voters, need) == sizes


# --- counts -------------------------------------------------------------------------


@claim(r"<N> has (?=\d+ of)")
def count_includes_leader(c, leader):
    return leader == c.event.leader and leader in c.event.votes


@claim(
    "<#> of <#>(?: votes| reported| disks hold its history| with it)?: <L>; need <#>"
)
def count_matches(c, available, voters, sids, need):
    counted_sids, _ = counted_and_eligible(c)
    numbers_agree = (available, voters, need) == (
        len(sids),
        len(c.facts.voters),
        c.event.need,
    )
    return numbers_agree and sids == counted_sids and sids <= c.facts.voters


@claim("they are for <N>, whose own vote is not in this count")
def count_lacks_leader(c, leader):
    return leader == c.event.leader and leader not in c.event.votes


@claim(r"It has <#> of <#> votes\. That is more than half: a majority\.")
def more_than_half(c, available, voters):
    counted_sids, _ = counted_and_eligible(c)
    numbers_match = (available, voters) == (len(counted_sids), len(c.facts.voters))
    return numbers_match and 2 * available > voters


@claim(r"It has <#> of <#> votes, a majority\. <L> voted before going down")
def outlived_votes(c, available, voters, sids):
    counted_sids, _ = counted_and_eligible(c)
    are_down = sids == set(counted_sids) - c.facts.running()
    return are_down and more_than_half(c, available, voters)


@claim(
    r"<N> hears <N>, but does not follow it\. To join a leader, it needs confirmation"
    r" from <#> other servers\. It has it only from <L>\."
)
def too_few_witnesses(c, sid, leader, need, witnesses):
    supporters = c.facts.supporters_of(leader)
    return (
        c.facts.nodes[sid].state == "LOOKING"
        and leader in c.facts.leaders()
        and leader in witnesses
        and witnesses <= supporters
        and not any(c.facts.is_cut(other, sid) for other in witnesses)
        and not any(c.facts.can_exchange_votes(s, sid) for s in supporters - witnesses)
        and len(witnesses) < need == c.facts.need
    )


@claim(
    r"<N> cannot hear the leader, <N>\. A server joins a leader only after hearing from"
    r" that leader itself\."
)
def leader_unheard(c, sid, leader):
    return (
        c.facts.nodes[sid].state == "LOOKING"
        and leader in c.facts.leaders()
        and not c.facts.can_exchange_votes(leader, sid)
    )


@claim(
    r"<N> votes for <N>, but cannot finish the election\. Each server counts for"
    r" itself\. It needs <#> votes, and sees only those of <L>\."
)
def too_few_votes_seen(c, sid, leader, need, seen):
    node = c.facts.nodes[sid]
    return (
        (node.state, node.election.vote.leader) == ("LOOKING", leader)
        and seen == {sid, *node.election.supporters()} & c.facts.voters
        and len(seen) < need == c.facts.need
    )


@claim(r"<N> chooses <N>, which is down\.")
def chose_dead_server(c, sid, leader):
    is_chosen = (sid, leader) == (c.sid, c.event.leader)
    return is_chosen and not c.facts.nodes[leader].up


@claim("<#> of <#> remain, need <#>", "counts <#> of <#>,(?: and)? needs <#>")
def remaining(c, available, voters, need):
    connected = {c.sid, *c.node.connected} & c.facts.voters
    return (available, voters, need) == (
        len(connected),
        len(c.facts.voters),
        c.event.need,
    )


@claim(": no majority, may not lead")
def lost_majority(c):
    return c.event.have < c.facts.majority


@claim(r": a majority\.?$")
def is_majority(c):
    counted_sids, eligible_sids = counted_and_eligible(c)
    return c.facts.is_quorum(counted_sids & eligible_sids)


@claim(
    ": it may not lead",
    "A leader that cannot hear from a majority must stop leading",
    r"too few \w+ (?:its \w+ )?within initLimit",
    "too few servers joined it in time",
)
def too_few_synced(c):
    return not c.facts.is_quorum(c.event.synced)


@claim(
    r"It has <#> of <#> votes\. <N> is elected too,"
    " but neither has established an epoch"
)
def rival_is_only_elected(c, available, voters, sid):
    if not more_than_half(c, available, voters):
        return False
    rival = c.facts.nodes[sid]
    is_elected = rival.election.decision and rival.election.decision.leader == sid
    return is_elected and not rival.serving and not c.node.serving


@claim(": nobody may lead")
def nobody_leads(c):
    return not c.facts.leaders()


@claim("no better vote came in time")
def waited_for_better_vote(c):
    election = c.election
    candidates = [r for r in election.received if r.state == "LOOKING"]
    votes = [r.vote for r in candidates if r.round == election.round]
    # Under a changed rule, a vote is not better if its owner gave it up for this one.
    elections = filter(None, (node.election for node in c.facts.nodes.values()))
    changes = [change for other in elections for change in other.changes]
    yielded = {
        old for old, new in map(old_and_new_vote, changes) if new == election.vote
    }
    is_unbeaten = all(vote <= election.vote or vote in yielded for vote in votes)
    waited_ms = c.facts.record.at_ms - election.changed_ms
    return is_unbeaten and waited_ms >= FINALIZE_WAIT_MS - 1


@claim("opened by the higher id: <N> calls back")
def yields_to_higher_sid(c, sid):
    return sid == c.event.sid > c.sid


@claim("<N> is down, and the connection was refused")
def dialed_dead_leader(c, sid):
    return sid == c.event.leader and not c.facts.nodes[sid].up


@claim(r"\S+:<#> refused the connection: nothing listens there")
def dial_refused(c, port):
    dial = c.node.failed_dial
    return (dial.leader, dial.port) == (c.event.leader, port) and "refused" in dial.why


@claim(r"<N> listens on port <#>: compare server\.<#> in their zoo\.cfg files")
def listens_elsewhere(c, leader, port, line):
    is_other_port = c.facts.nodes[leader].quorum_port == port != c.node.failed_dial.port
    return is_other_port and leader == line == c.event.leader


@claim("waits briefly for a better one")
def awaits_finalize(c):
    return c.kind == "QuorumAgreed"


@claim(
    "<N> already leads, a majority says so: no new election",
    "A majority already backs <N>, so there is no new election",
    r"A majority already backs <N>, so n\d+ stops voting",
)
def joined_existing_leader(c, leader):
    election = c.election
    leader_confirms = any(
        (r.sender, r.state) == (leader, "LEADING") for r in election.received
    )
    supporters = election.supporters() & c.facts.voters
    return (
        leader_confirms
        and election.vote.leader == leader
        and c.facts.is_quorum(supporters)
    )


@claim("<N> already leads; a higher id does not overthrow it")
def joined_with_higher_id(c, leader):
    return joined_existing_leader(c, leader) and c.sid > leader


@claim("(?<!: )<#> of <#> decide(?!, each)")
def is_majority_of_new_voters(c, need, voters):
    return voters == len(c.event.voters) and need == voters // 2 + 1


def _since_designation(c):
    """Return the records from the last LeaderDesignated until now."""
    records = c.facts.records[: c.facts.taken_count]
    kinds = [type(record.event).__name__ for record in records]
    return records[-1 - kinds[::-1].index("LeaderDesignated") :]


@claim("<N> handed over to <N> without an election")
def has_handed_over(c, old, leader):
    designation, *later = _since_designation(c)
    own_kinds = {type(r.event).__name__ for r in later if r.node == c.sid}
    is_named = (designation.node, designation.event.leader) == (old, leader)
    return is_named and "ElectionStarted" not in own_kinds


@claim("after the reconfig, <N> is no longer a voter")
def has_lost_its_vote(c, sid):
    return sid not in c.facts.voters


@claim("the reconfig changed <N>'s address")
def has_handed_over_as_a_voter(c, sid):
    return sid == _since_designation(c)[0].node and sid in c.facts.voters


@claim(
    "<N> chose <N>: the voter that had acknowledged the most of its log;"
    " a tie goes to the higher id"
)
def is_successor(c, old, leader):
    """ACKs are not recorded, but the successor must have logged the reconfig."""
    zxid = _since_designation(c)[0].event.version
    holders = {s for s, first, last in c.facts.logged_ranges if first <= zxid <= last}
    return has_handed_over(c, old, leader) and leader in holders & c.facts.voters


@claim("<N> was already the leader: <#> servers reported so, and it takes <#>")
def is_confirmed(c, leader, available, need):
    decision = c.election.decision
    numbers_agree = (leader, available, need) == (
        decision.leader,
        len(decision.votes),
        decision.need,
    )
    return (
        numbers_agree
        and leader != c.sid
        and set(decision.votes) <= c.election.supporters()
    )


@claim("one above the highest they know")
def is_next_epoch(c):
    known_epochs = {c.node.epoch_at_election, *c.node.reported.values()}
    connected = (c.node.reported[sid] for sid in c.node.connected)
    highest_epoch = max([c.node.epoch_at_election, *connected])
    return c.event.epoch - 1 in known_epochs and c.event.epoch > highest_epoch


@claim("observers do not vote: the majority is untouched")
def lost_observer(c):
    return c.event.sid not in c.facts.voters


@claim("it no longer has a majority", "its majority is gone", "too few [a-z ]+$")
def after_stepping_down(c):
    return c.node.state == "LOOKING" and c.election.decision.state == "LEADING"


@claim(
    r"<N> hears nothing from <N>, and times out\. Has <N> crashed, or is the link"
    r" cut\? <N> cannot tell, so it gives <N> up"
)
def timed_out_on_leader(c, sid, leader, *repeated):
    is_timeout = c.kind == "LeaderLost" and c.event.why == "silent"
    names = (sid, leader, *repeated)
    return is_timeout and names == (c.sid, c.event.leader, leader, sid, leader)


@claim("<N> gets no answer from <N>, and times out")
def timed_out_on_follower(c, sid, follower):
    is_timeout = c.kind == "LearnerLost" and c.event.why == "silent"
    return is_timeout and (sid, follower) == (c.sid, c.event.sid)


@claim("it was silent for longer than syncLimit allows", "answer within syncLimit")
def silent_after_synchronization(c):
    return c.node.synced


# --- synchronization ----------------------------------------------------------------


def _reported_zxid(c, zxid):
    return c.node.last_zxids[c.event.sid] == zxid


@claim("same history, both end at <Z>")
def zxid_equals_last_committed(c, zxid):
    return _reported_zxid(c, zxid) and zxid == c.event.max_committed


@claim("<N>'s log ends at <Z>; the leader sends only the recent writes")
def zxid_is_inside_commit_log(c, sid, zxid):
    is_inside = c.event.min_committed <= zxid < c.event.max_committed
    return sid == c.event.sid and _reported_zxid(c, zxid) and is_inside


@claim(
    "<N>'s log ends at <Z>, and the leader's recent writes begin at <Z>",
    "<N>'s log ends at <Z>; the leader's memory begins at <Z>",
)
def zxid_is_before_commit_log(c, sid, zxid, low):
    is_before = zxid < low == c.event.min_committed
    return sid == c.event.sid and _reported_zxid(c, zxid) and is_before


@claim("it ends at <Z>, past the (?:leader's|agreed) history: truncate to <Z>")
def zxid_is_past_last_committed(c, zxid, end):
    return _reported_zxid(c, zxid) and zxid > end == c.event.max_committed


@claim("in sync with <N>, epoch <#>")
def in_sync(c, leader, epoch):
    return (leader, epoch) == (c.node.leader, c.node.accepted_epoch)


@claim("It has accepted epoch <#>, and <N> leads the older epoch <#>")
def refuses_an_older_epoch(c, accepted, leader, epoch):
    is_leaders = leader == c.event.leader and epoch == c.facts.nodes[leader].epoch
    return is_leaders and epoch < accepted == c.node.accepted_epoch


@claim("the client has seen a newer zxid than this server has")
def client_is_ahead(c):
    return c.event.why == "saw-newer-zxid"


@claim("answered in <#> ms")
def took_so_long(c, ms):
    return abs(ms - c.event.took_ms) <= 0.5


@claim(r"session <#>\b")
def is_the_events_session(c, number):
    return number == c.facts.sessions.index(c.event.session) + 1


@claim(r"; for [\d.]+ s$")
def has_duration(c):
    return c.event.for_ms > 0


# --- the state of a node or the lab, in `why` ---------------------------------------


@claim(r"<N> is . LEADING in epoch <#>, and serves")
def is_leading(c, sid, epoch):
    return sid in c.facts.leaders() and c.facts.nodes[sid].epoch == epoch


@claim(r"<N> is . \w+ under <N> in epoch <#>, and serves")
def is_following(c, sid, leader, epoch):
    node = c.facts.nodes[sid]
    return node.serving and (node.leader, node.epoch) == (leader, epoch)


def _serving_supporters(c, leader):
    """A follower that is still synchronizing is not part of the quorum."""
    return {sid for sid in c.facts.supporters_of(leader) if c.facts.nodes[sid].serving}


@claim("quorum: yes · <N> leads epoch <#>")
def quorum(c, leader, epoch):
    has_quorum = c.facts.is_quorum(_serving_supporters(c, leader))
    return is_leading(c, leader, epoch) and has_quorum


@claim("quorum: no")
def no_quorum(c):
    sides = [_serving_supporters(c, sid) for sid in c.facts.leaders()]
    # A changed rule may ask for more.
    return not any(c.facts.is_quorum(side) and c.facts.suffice(side) for side in sides)


@claim("<#> of <#> voters up, need <#>")
def running_voters_match(c, available, voters, need):
    facts = c.facts
    expected = (len(facts.running() & facts.voters), len(facts.voters), facts.need)
    return (available, voters, need) == expected


@claim("<#> of <#> voters up")
def living_count_matches(c, available, voters):
    return running_voters_match(c, available, voters, c.facts.need)


@claim(
    ", but no majority serves under a leader",
    "Enough voters are up",
)
def enough_running(c):
    return c.facts.suffice(c.facts.running())


@claim(
    "<L> each claim to lead", "split brain: <L> each claim to lead, and each can commit"
)
def rival_leaders(c, leaders):
    return leaders == c.facts.leaders()


@claim(r"^labctl .*: let writes commit again$")
def is_advice(c):
    """`test_verdict.py` follows such advice; here it only must not be needless."""
    return not c.facts.can_commit()


@claim(
    "and read labctl logs <#>",
    r"<N> joins once the epoch is at least \d+, and each election raises it",
    r"A new epoch lets <N> join\. But its data is of epoch \d+: .*",
)
def stays_out(c, sid):
    """The tests in `forecasts` follow such advice; here it must not be needless."""
    return sid in c.facts.running() and not c.facts.nodes[sid].serving


@claim("quorum: stalled · (?:no write can commit|writes have to wait)")
def serves_but_cannot_commit(c):
    is_serving = any(c.facts.nodes[sid].serving for sid in c.facts.running())
    return is_serving and not c.facts.can_commit()


@claim("<N> cannot win: it is cut off from <L>")
def is_cut_off_from_its_voters(c, candidate, voters):
    return not any(c.facts.can_exchange_votes(candidate, sid) for sid in voters)


@claim("can count only the votes of <L>")
def reaches_too_few(c, sids):
    return sids <= c.facts.running() and not c.facts.suffice(sids)


@claim("This server follows a changed rule. By epoch, then log, then id, <N> would win")
def vote_breaks_the_rule(c, sid):
    old, new = old_and_new_vote(c.event)
    return old > new and old.leader == sid


@claim(r"^labctl start [\d,]+: a quorum needs <#> more voters?")
def is_short_by(c, shortfall):
    return shortfall == c.facts.need - len(c.facts.running() & c.facts.voters)


# --- captions -----------------------------------------------------------------------


@claim("<N> and <N> have the same log, so the higher id wins")
def vote_changed_for_higher_id(c, old, new):
    event = c.event
    return old == event.old_leader and adopted_vote_with_higher_id(
        c, new, event.new_epoch, event.new_zxid
    )


@claim(
    "<N> has a newer log than <N>, and the log counts before the id",
    r"<N> has a newer log than <N>\. The small marks decide",
)
def vote_changed_for_higher_zxid(c, new, old):
    event = c.event
    return new != old == event.old_leader and adopted_vote_with_higher_zxid(
        c, new, event.new_epoch, event.new_zxid, event.old_zxid
    )


@claim("<N> has reached epoch <#>, <N> only epoch <#>")
def vote_changed_for_newer_epoch(c, new, new_epoch, old, old_epoch):
    return new != old == c.event.old_leader and adopted_vote_with_newer_epoch(
        c, new, new_epoch, old_epoch
    )


@claim("needs two majorities. It takes <#> of the old <L> and <#> of the new <L>")
def reconfig_needs_both_majorities(c, old_need, old, need, new):
    are_the_lists = ({*old}, {*new}) == ({*c.facts.voters}, {*c.event.voters})
    return are_the_lists and (old_need, need) == (len(old) // 2 + 1, len(new) // 2 + 1)


@claim("The observer <N> stops serving too")
def observer_has_lost_its_leader(c, sid):
    return sid == c.sid and sid not in c.facts.voters and c.kind == "ElectionStarted"


def _batch_zxids(c):
    return [zxid for zxid in c.facts.requests if c.event.first <= zxid <= c.event.last]


def _holders_of_count(c, available, voters):
    """Return the holders of each write of the batch that is on so many disks."""
    holders = map(c.facts.holders, _batch_zxids(c))
    sizes = (available, voters)
    return [sids for sids in holders if (len(sids), len(c.facts.voters)) == sizes]


def _named_writes(c, pattern):
    labels = re.search(pattern, c.text)[1].split(", ")
    return [c.facts.zxids_of(label) for label in labels]


@claim(r"It is on <#> of <#> disks: a majority\.")
def write_is_on_a_majority(c, available, voters):
    return any(map(c.facts.is_quorum, _holders_of_count(c, available, voters)))


@claim(r"It is on <#> of <#> disks\. The block stays hollow until a majority has it")
def write_is_on_a_minority(c, available, voters):
    return not all(map(c.facts.is_quorum, _holders_of_count(c, available, voters)))


@claim("A client asks <N> to ", "<N> passes it to the leader")
def was_requested_at(c, sid):
    return sid in {c.facts.session_servers.get(session) for session in c.event.sessions}


@claim("A majority has confirmed that it is on disk")
def committed(c):
    return any(c.facts.is_quorum(c.facts.holders(zxid)) for zxid in _batch_zxids(c))


@claim(r"drops .+\. It was never committed")
def dropped_writes_were_not_committed(c):
    writes = _named_writes(c, r"drops (.+?)\. It")
    return all(not all(map(c.facts.was_committed, zxids)) for zxids in writes)


@claim(r"drops .+\. It was on a majority of disks")
def dropped_write_had_majority(c):
    writes = _named_writes(c, r"drops (.+?)\. It")
    holders = (c.facts.holders(zxid) for zxids in writes for zxid in zxids)
    return any(map(c.facts.is_quorum, holders))


@claim(
    "A majority has now adopted its whole log, so .+ is committed too",
    "A majority now has its log",
    "A majority has joined it",
)
def majority_adopted(c):
    return c.facts.is_quorum({c.sid, *c.node.acks})


@claim(r"majorities overlap in <L>\. <L> stored \S+; <L> elected the leader")
def majorities_overlap(c, shared, saved, voted_sids):
    both_are_majorities = min(len(saved), len(voted_sids)) >= c.facts.majority
    return (
        both_are_majorities
        and shared == saved & voted_sids
        and voted_sids == set(c.election.decision.votes)
    )


@claim(r"No leader for <L>\. <#> of <#> is not a majority\. It takes <#> votes to win")
def is_minority(c, sids, available, voters, need):
    facts = c.facts
    numbers_agree = (available, voters, need) == (
        len(sids),
        len(facts.voters),
        facts.majority,
    )
    all_looking = all(facts.nodes[sid].state == "LOOKING" for sid in sids)
    return numbers_agree and all_looking and available < need


@claim("<N> still has a majority, so there is no election")
def leader_unharmed(c, leader):
    heard_sids = {
        s for s in c.facts.supporters_of(leader) if not c.facts.is_cut(s, leader)
    }
    return leader in c.facts.leaders() and c.facts.is_quorum(heard_sids)


@claim(r"The leader, <N>, is down\. Nothing can be written until there is a new one")
def leader_down(c, sid):
    return c.facts.was_leading and sid == c.event.sid and not c.facts.leaders()


@claim(r"^<L> are down\.")
def all_down(c, sids):
    return not any(c.facts.nodes[sid].up for sid in sids)


@claim("That leaves <#> of <#> running")
def running_count_matches(c, available, voters):
    return living_count_matches(c, available, voters)


@claim(r"On one side: <L>\. On the other: <L>\. No message gets across")
def sides(c, first, other):
    pairs = [(a, b) for a in first for b in other]
    return all(c.facts.is_cut(a, b) and c.facts.is_cut(b, a) for a, b in pairs)


@claim(r"<N> observes <N>\.", r"<N> follows <N>\.")
def chose_leader(c, sid, leader):
    as_observer = (" observes " in c.text) == (c.event.state == "OBSERVING")
    return as_observer and (sid, leader) == (c.sid, c.node.leader)


@claim("<N> sends a proposal, but a majority has joined a newer epoch")
def proposed_after_replacement(c, sid):
    sides = [c.facts.supporters_of(rival) for rival in c.facts.nodes if rival != sid]
    return sid == c.sid and any(map(c.facts.is_quorum, sides))


@claim(r"The voters are now <L>\.")
def new_voters_match(c, sids):
    return sids == set(c.event.voters) != set(c.event.old_voters)


# --- verdicts -----------------------------------------------------------------------


@claim("<L> both lead and accept writes")
def two_leaders(c, leaders):
    return len(leaders) == 2 and leaders <= c.facts.leaders()


@claim(r"<N> and <N> both lead\. Their quorums share no server, so both can commit")
def disjoint_quorums(c, first, second):
    shared = c.facts.supporters_of(first) & c.facts.supporters_of(second)
    return two_leaders(c, {first, second}) and not shared


@claim(r"a majority \(<L>\) is up and connected but has not served for 30 s")
def is_stalled(c, sids):
    has_quorum = c.facts.is_quorum(sids & c.facts.running())
    connected = not any(c.facts.is_cut(a, b) for a in sids for b in sids)
    return has_quorum and connected and no_quorum(c)


@claim("<L> cannot start from the data on disk, and the others are no majority")
def cannot_start(c, sids):
    down = not any(c.facts.nodes[sid].state for sid in sids)
    return down and len(c.facts.voters - sids) < c.facts.majority


@claim("an earlier request of the same client")
def was_overtaken(c):
    return c.event.kind == "overtaken"
