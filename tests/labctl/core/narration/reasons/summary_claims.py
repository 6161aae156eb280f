"""The claims of the default narration, and of the default answer of `why`."""

from tests.labctl.core.narration.reasons.claims import (
    CLAIMS,
    claim,
    counted_and_eligible,
    is_leading,
    joined_existing_leader,
    joined_with_higher_id,
)


def _loses_to_the_vote(c, loser, compare):
    """Return whether one of the loser's own votes compares so with this node's vote."""
    own_votes = c.facts.nodes[loser].own_votes
    if loser == c.sid:
        own_votes = {c.election.first_vote}
    return any(compare(c.election.vote, vote) for vote in own_votes)


def _losers(c):
    """Return the servers that a comparison is about: those named, or the voter."""
    named = c.text.partition(" beat ")[2].partition(":")[0]
    return [int(name[1:]) for name in named.split(", ")] if named else [c.sid]


@claim("<N> beat <L>: ")
def winner_has_the_vote(c, winner, losers):
    were_heard = all(sid == c.sid or c.election.heard_from(sid) for sid in losers)
    return were_heard and winner == c.election.vote.leader


@claim(r"equally new data, so the higher id \(<#>\) wins")
def won_by_id(c, winner):
    def compare(best, own):
        is_equal = (best.epoch, best.zxid) == (own.epoch, own.zxid)
        return is_equal and winner == best.leader > own.leader

    return all(_loses_to_the_vote(c, loser, compare) for loser in _losers(c))


@claim("newer data wins: last write <Z> > <Z>")
def won_by_zxid(c, new, old):
    def compare(best, own):
        return best.epoch == own.epoch and new == best.zxid > own.zxid == old

    return all(_loses_to_the_vote(c, loser, compare) for loser in _losers(c))


@claim("<N> was in a later term: epoch <#> > <#>")
def won_by_epoch(c, winner, new, old):
    def compare(best, own):
        return winner == best.leader and new == best.epoch > own.epoch == old

    return all(_loses_to_the_vote(c, loser, compare) for loser in _losers(c))


@claim("votes for itself: 1 of <#>, needs <#>", "votes for itself: 1 of <#>")
def first_vote_is_its_own(c, voters, need=None):
    is_own = c.election.vote.leader == c.sid
    return is_own and voters == len(c.facts.voters) and need in (None, c.facts.need)


@claim("^just started")
def has_not_voted_before(c):
    return c.node.elections_since_start == 1


@claim("no word from <N>")
def timed_out_on_its_leader(c, leader):
    return (c.node.last_loss.leader, c.node.last_loss.why) == (leader, "silent")


@claim("<N> leads because it won ")
def leads_by_election(c, sid):
    return sid == c.event.leader and is_leading(c, sid, c.facts.nodes[sid].epoch)


@claim("<N> follows <N> because <N> won ")
def follows_by_election(c, sid, leader, winner):
    node = c.facts.nodes[sid]
    return node.serving and leader == winner == node.leader == c.event.leader


@claim(r"<#> of <#> votes \(<L>\)")
def won_a_majority(c, count, voters, sids):
    counted, eligible = counted_and_eligible(c)
    sizes_match = (count, voters) == (len(sids), len(c.facts.voters))
    return sizes_match and sids == counted <= eligible and count >= c.facts.majority


@claim("by its count, +<#> of <#> votes")  # an earlier claim takes "n2 has"
def chose_by_majority(c, count, voters):
    return won_a_majority(c, count, voters, set(c.event.votes))


@claim("a majority reports that <N> already leads")
def joined(c, leader):
    return joined_existing_leader(c, leader)


@claim("<N> already leads, so ids are not compared")
def joined_late(c, leader):
    return joined_with_higher_id(c, leader)


@claim("only <#> of <#> with it: no majority")
def stepped_down(c, count, voters):
    sizes_match = (count, voters) == (len(c.event.synced), len(c.facts.voters))
    return sizes_match and count < c.facts.majority


@claim("<N> heard no vote from <L> in this election")
def unheard(c, sid, rivals):
    return sid == c.sid and not any(c.election.heard_from(rival) for rival in rivals)


@claim("Not running during that election: <L>")
def were_absent(c, sids):
    return sids == c.facts.voters - c.election.up_at_decision


@claim("was the leader; ")
def was_leading(c):
    return c.facts.role_before == "LEADING"


@claim("was following; ")
def was_following(c):
    return c.facts.role_before == "FOLLOWING"


@claim("its log is empty")
def has_no_writes(c):
    return c.node.last_zxids[c.event.sid] == 0


@claim("its log ends before the leader's recent writes")
def is_before_the_window(c):
    return 0 < c.node.last_zxids[c.event.sid] < c.event.min_committed


@claim("it has no recent write to compare logs by")
def ends_at_the_start_of_an_epoch(c):
    last = c.node.last_zxids[c.event.sid]
    return last > 0 and last & 0xFFFFFFFF == 0


@claim("the leader lacks its last write and cannot tell how much to undo")
def forked_in_another_epoch(c):
    last = c.node.last_zxids[c.event.sid]
    is_write = last & 0xFFFFFFFF > 0
    is_other_epoch = last >> 32 != c.event.max_committed >> 32
    return is_write and is_other_epoch and last >= c.event.min_committed


@claim(", so it gets all the data")
def is_snap_with_a_checked_cause(c):
    cause = c.text.partition(", so it gets")[0]
    is_checked = any(pattern.fullmatch(cause) for pattern, _, _ in CLAIMS)
    return c.event.mode == "SNAP" and is_checked
