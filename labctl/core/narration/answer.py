"""The opening lines of `why`: the answer itself, in the summary's words."""

from labctl.base.i18n.text import ENGLISH, Text, text
from labctl.core.narration.summary import shorten
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.why import Reason


def answer_lines(reason: Reason, timeline: Timeline) -> list[Text]:
    """Return what holds and why: the count first, then the comparisons behind it."""
    if reason.headline:
        lines = [reason.headline]
    else:
        lines = [reason.state]
        if reason.tally and not reason.grounds.has_joined:
            counter = timeline.record(reason.number).node
            lines.append(Text("why.count", {"sid": counter, "count": reason.tally}))
    lines += _merged_comparisons(reason)
    lines += map(shorten, reason.grounds.remarks)
    if reason.headline:
        then = timeline.at(reason.number)
        down = [sid for sid in then.voters if not then.peers[sid].up]
        if absent := tuple(sid for sid in down if not then.silent_host(sid)):
            lines.append(Text("short.why.absent", {"nodes": absent}))
    return lines


def _merged_comparisons(reason: Reason) -> list[Text]:
    """Return one line for all rivals that lost for the same reason."""
    losers: dict[str, list[object]] = {}
    grounds: dict[str, Text] = {}
    for loser, ground in reason.grounds.wins:
        wording = text(shorten(ground), ENGLISH)
        grounds[wording] = shorten(ground)
        losers.setdefault(wording, []).append(loser)
    lines = []
    for wording, ground in grounds.items():
        params = {"winner": ground.params["new_leader"], "reason": ground}
        params["losers"] = tuple(losers[wording])
        lines.append(Text("short.why.against", params))
    return lines
