"""Puts a verdict on the ensemble into words."""

from functools import reduce

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.lab_events import FaultSet
from labctl.core.events.quorum import need_text, rule_text
from labctl.core.events.verdict.decision import Verdict
from labctl.core.events.verdict.findings import (
    Caveat,
    Looping,
    Misconfigured,
    SilentFollowers,
    SilentLeader,
    SlowCommits,
    SlowHandshakes,
    Undecided,
    Unexplained,
    Wait,
)


def headline(verdict: Verdict) -> Text:
    """Say in one line whether there is a quorum, and how many voters serve."""
    if not verdict.voters:
        return Text("verdict.no-voters")
    params = _counts(verdict) | {"have": _current(verdict, verdict.backers)}
    key = "verdict.no"
    if verdict.is_stalled:
        key = "verdict.stalled.brief" if verdict.outlook.stall else "verdict.stalled"
    elif verdict.quorum and verdict.can_commit:
        key = "verdict.yes"
        if not verdict.rule:  # else another leader may be committing
            params["have"] = _current(verdict, verdict.in_contact)
    elif verdict.rule:
        is_split = len(verdict.serving) > len(verdict.backers)
        key = "verdict.split.changed-rule" if is_split else "verdict.no.changed-rule"
        params |= {"have": len(verdict.serving), "most": len(verdict.backers)}
    return _with_rivals(verdict, Text(key, params))


def explanation(verdict: Verdict) -> Text:
    """Return the headline of `why`, which counts the voters that run."""
    if verdict.is_stalled or not verdict.voters:
        return headline(verdict)
    if verdict.quorum and verdict.can_commit:
        key = "why.quorum.changed-rule" if verdict.rule else "why.quorum"
    elif verdict.rule:
        key = "why.no-quorum.changed-rule"
    else:
        key = "why.no-leader" if verdict.enough_running else "why.no-quorum"
    params = _counts(verdict) | {"have": _current(verdict, verdict.running)}
    return _with_rivals(verdict, Text(key, params))


def wait_text(verdict: Verdict) -> Text | None:
    """Say what the servers wait for, and what faults do to a write, if anything."""
    findings = [*verdict.caveats, *([verdict.wait] if verdict.wait else [])]
    if verdict.outlook.slow_handshakes:
        findings = [f for f in findings if not isinstance(f, SlowHandshakes)]
    texts = [_finding_text(finding, verdict) for finding in findings]
    if proposed := verdict.by.proposed:
        params = {"voters": verdict.voters, "proposed": proposed}
        texts.append(Text("waiting.reconfig", params))
    if verdict.replication_file and (verdict.caveats or verdict.is_stalled):
        texts.append(Text("replication.assumed", {"file": verdict.replication_file}))
    return reduce(_joined, texts) if texts else None


def fault_label(fault: FaultSet) -> str:
    """Return a fault's id, and what it is."""
    return f"{fault.fault} ({fault.what})"


def _finding_text(finding: Wait | Caveat, verdict: Verdict) -> Text:
    key = f"waiting.{type(finding).__name__}"
    if (
        isinstance(finding, SilentLeader | SilentFollowers)
        and len(finding.followers) == 1
    ):
        key += ".one"
    limit = f"{verdict.sync_limit_s:g}"
    params = {**finding._asdict(), "limit": limit, "need": verdict.need}
    if faults := params.get("faults"):
        params["faults"] = tuple(map(fault_label, faults))
    if isinstance(finding, SlowCommits):
        params["seconds"] = f"{finding.ms / 1000:g}"
        if ending := verdict.outlook.slow_commits:
            return Text("waiting.BriefDelay", params | {"ending": fault_label(ending)})
    if finding is verdict.wait and (ending := verdict.outlook.stall):
        return Text("waiting.BriefStall", params | {"ending": fault_label(ending)})
    if isinstance(finding, Looping):
        count = params.pop("progress").failures
        params |= {"count": count, "last": _last_failure(finding)}
    return Text(key, params)


def _last_failure(loop: Looping) -> Text:
    from labctl.core.narration.failures import failure_reason  # it loads all events

    why, leader = loop.progress.why, loop.progress.failed_under
    if leader is None:
        reason = text_or_literal(f"loop.{why}", why)
        return Text("loop.as-leader", {"reason": reason})
    reason = failure_reason(why)
    if why in ("silent", "refused"):
        reason = Text(f"loop.{why}")
    return Text("loop.as-follower", {"leader": leader, "reason": reason})


def _loop_repair(loop: Looping, verdict: Verdict) -> Text:
    from labctl.core.narration.failures import refused_epochs

    params = {"sid": loop.witness, "leader": verdict.committer, "history": loop.epoch}
    if (epochs := refused_epochs(loop.progress.why)) and verdict.can_commit:
        may_win = loop.epoch >= verdict.epoch
        key = "why.repair.two-histories" if may_win else "why.repair.epoch"
        return Text(key, {**params, **epochs})
    return Text("why.repair.loop", params)


def _joined(first: Text, second: Text) -> Text:
    return Text("waiting.both", {"first": first, "second": second})


def repair_text(
    verdict: Verdict, start: Text | None = None, *, joins_fail: bool = False
) -> Text | None:
    """Return advice that restores the service; None if there is nothing to advise."""
    repair = verdict.repair
    if isinstance(verdict.wait, Undecided):
        return Text("why.repair.code", {"file": verdict.wait.file})
    if isinstance(verdict.wait, Looping):
        return _loop_repair(verdict.wait, verdict)
    if verdict.can_commit:
        return None
    if any(repair):
        is_short = not verdict.enough_running and not verdict.is_stalled
        needs_more = start or repair.heal or repair.resume or repair.hosts
        if is_short and verdict.by.is_plain and not (needs_more or verdict.odd):
            params = {"short": len(repair.start), "nodes": _argument(repair.start)}
            return Text("why.repair.more", params)
        return Text(
            "why.repair.commands", {"commands": _repair_commands(verdict, start)}
        )
    if isinstance(verdict.wait, Misconfigured) or not verdict.enough_running:
        return Text("why.repair.files")
    if verdict.is_stepping:
        return Text("why.repair.go")
    if joins_fail:
        return Text("why.repair.connection")
    is_in_doubt = (
        verdict.faults or verdict.rule or isinstance(verdict.wait, Unexplained)
    )
    return None if is_in_doubt else Text("why.repair.wait")


def _repair_commands(verdict: Verdict, start: Text | None = None) -> Text:
    """Return the commands of a repair in order; `start` replaces `labctl start`."""
    repair = verdict.repair
    commands = [Text("repair.heal", {"fault": fault}) for fault in repair.heal]
    if repair.resume:
        commands.append(Text("repair.resume", {"nodes": _argument(repair.resume)}))
    if len(commands) > 1:  # each alone would wait for a timeout; this also resumes
        commands = [Text("repair.heal", {"fault": "--all"})]
    if repair.start:
        commands.append(
            start or Text("repair.start", {"nodes": _argument(repair.start)})
        )
    hosts = [Text("repair.host", {"host": host}) for host in repair.hosts]
    return reduce(_then, [*hosts, *commands])


def _then(first: Text, second: Text) -> Text:
    return Text("repair.then", {"first": first, "second": second})


def _argument(sids: tuple[int, ...]) -> str:
    return ",".join(map(str, sids))


def _current(verdict: Verdict, sids: tuple[int, ...]) -> int:
    """Count these voters, without those that a reconfig has only proposed."""
    newcomers = {*verdict.by.proposed} - {*verdict.voters}
    return len({*sids} - newcomers)


def _counts(verdict: Verdict) -> dict[str, object]:
    return {
        "voters": len(verdict.voters),
        "need": need_text(verdict.by),
        "leader": verdict.leader,
        "epoch": verdict.epoch,
        "rule": rule_text(verdict.rule) if verdict.rule else "",
    }


def _with_rivals(verdict: Verdict, quorum: Text) -> Text:
    if leaders := verdict.split_brain:
        return Text("verdict.split-brain", {"quorum": quorum, "leaders": leaders})
    if len(verdict.leaders) > 1:
        return Text("verdict.leaders", {"quorum": quorum, "leaders": verdict.leaders})
    return quorum
