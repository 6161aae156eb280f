"""The course's figures by name, and their files."""

from pathlib import Path

import yaml

from labctl.base.i18n.text import LANGUAGES
from tools.figures import client_runs, concepts, epoch_first, server_runs
from tools.figures.canvas import Canvas

_TIMELINES = {
    "votes": server_runs.votes,
    "write": server_runs.write,
    "phases": server_runs.phases,
    "two-leaders": server_runs.two_leaders,
    "inform": server_runs.inform,
    "takeover": client_runs.takeover,
    "watch": client_runs.watch,
    "stale-read": client_runs.stale_read,
    "sync": client_runs.sync,
    "lost-request": client_runs.lost_request,
    "lost-reply": client_runs.lost_reply,
    "fencing": concepts.fencing,
}
_DRAWINGS = {
    "ensemble": concepts.ensemble,
    "ports": concepts.ports,
    "majorities": concepts.majorities,
    "logs": concepts.logs,
    "epoch-first": epoch_first.draw,
    "sides": concepts.sides,
    "session-states": concepts.session_states,
    "lock-queue": concepts.lock_queue,
    "reconfig": concepts.reconfig,
}
NAMES = (*_TIMELINES, *_DRAWINGS)
_DESCRIPTIONS_PATH = Path(__file__).with_name("descriptions.yaml")


def files(name: str) -> dict[str, str]:
    """Draw a figure in each language; return the contents by file name."""
    draw = _DRAWINGS.get(name) or _TIMELINES[name]().draw
    descriptions = yaml.safe_load(_DESCRIPTIONS_PATH.read_text(encoding="utf-8"))[name]
    contents = {}
    for lang in LANGUAGES:
        canvas = Canvas(lang)
        height = draw(canvas)
        file_name = f"{name}.zh.svg" if lang == "zh" else f"{name}.svg"
        contents[file_name] = canvas.svg(height, descriptions[lang])
    return contents
