"""Says what a server did because of one answer from the student's rules."""

from collections.abc import Sequence
from typing import Any

from labctl.base.i18n.text import Text
from labctl.base.usercode.rules import RuleCall
from node.rules import Vote
from node.zxid import show


def effect_of(question: RuleCall, answer: Any) -> Text:
    """Return the effect of an answer, in terms of the call's arguments."""
    variant, params = _describe(question, answer)
    return Text(f"rules.effect.{question.name}{variant}", params)


def _describe(question: RuleCall, answer: Any) -> tuple[str, dict[str, object]]:
    yes_or_no = ".yes" if answer else ".no"
    match question.name, question.args:
        case "vote_beats", (offered, held):
            return yes_or_no, {"offered": _vote(offered), "held": _vote(held)}
        case "is_quorum", (servers, voters):
            return yes_or_no, {"count": len(servers), "voters": len(voters)}
        case "may_follow", (offered, own):
            return yes_or_no, {"offered": offered, "accepted": own.accepted}
        case "new_epoch", (own, reported):
            return "", {"epoch": answer, "highest": max([own.accepted, *reported])}
        case "commit_point", (on_disk, voters):
            zxid = max(on_disk.values(), default=0) if answer is None else answer
            count = sum(last >= zxid for last in on_disk.values())
            params = {"zxid": show(zxid), "count": count, "voters": len(voters)}
            return ".no" if answer is None else ".yes", params
        case "sync_mode", (last_zxid, _):
            return f".{answer.lower()}", {"zxid": show(last_zxid)}
        case "session_expiry", (now_ms, timeout_ms, _):
            return "", {"timeout": timeout_ms, "granted": answer - now_ms}
        case "newleader_steps", _:
            if not is_on_disk_before("save_epoch", answer):
                return ".epoch-first", {}
            if is_on_disk_before("ack", answer):
                return ".ack-first", {}
            return "", {}
        case _:
            return "", {}


def _vote(vote: Vote) -> Text:
    params = {"sid": vote.leader, "epoch": vote.peer_epoch, "zxid": show(vote.zxid)}
    return Text("rules.effect.vote", params)


def is_on_disk_before(step: str, order: Sequence[str]) -> bool:
    """Return whether, in this order, the write and its fsync come before a step."""
    return order.index("write") < order.index("fsync") < order.index(step)
