"""Checks that each frame of a recording is consistent, also one of real servers."""

from labctl.core.narration.timeline import start_state
from labctl.web.pictures.entries import Entries
from node.events.events import (
    LeaderEstablished,
    TxnsCommitted,
    TxnsLogged,
    TxnsProposed,
)
from node.zxid import epoch_of
from tests.labctl.core.forecasts.sentences import find

# For each reason of a vote: whether two cards, as (epoch, zxid), bear it out.
VOTE_REASONS = {
    "caption.vote.id.why": lambda new, old: new == old,
    "caption.vote.zxid.why": lambda new, old: new[0] == old[0] and new > old,
    "caption.vote.sessions.why": lambda new, old: new[0] == old[0] and new > old,
    "caption.vote.epoch.why": lambda new, old: new[0] > old[0],
}


def check_frames(recording, *, has_planted_bug=False, is_complete=True):
    """Check every frame, and return the last scene.

    A real server that is killed or paused may not have flushed its last write events.
    """
    counts_disks = is_complete and not has_planted_bug
    entries = Entries(start_state(recording))
    needs, proposed, logged = {}, set(), {}
    for record in recording.records:
        entry = entries.add(record)
        scene = entries.frames.scene
        if not has_planted_bug:
            _check_vote_caption(entry.get("caption"), scene)
        peer = entries.state.peers.get(record.node)
        match record.event:
            case _ if peer and peer.is_standalone:
                pass  # its writes and its disk are not the ensemble's
            case LeaderEstablished(epoch=epoch, need=need):
                needs[epoch] = min(need, scene["need"])
            case TxnsProposed(last=last):
                proposed.add(last)
            case TxnsLogged(last=last):
                logged[record.node] = last
            case TxnsCommitted(last=last) if last in proposed and counts_disks:
                proposed.remove(last)
                disks = [sid for sid, zxid in logged.items() if zxid >= last]
                need = min(needs[epoch_of(last)], scene["need"])
                assert len(disks) >= need, f"{last:#x} is committed, on disks {disks}"
        if scene["quorum"]:
            assert scene["servers"][scene["leader"]]["established"], entries.number
    return entries.frames.scene


def _check_vote_caption(caption, scene):
    reason = caption["why"][0] if caption and caption["why"] else ""
    for key, holds in VOTE_REASONS.items():
        if said := find(key, reason):
            cards = [scene["servers"][int(sid)] for sid in said.group("new", "old")]
            logs = [(card["epoch"], int(card["zxid"], 16)) for card in cards]
            assert holds(*logs), (reason, logs)
