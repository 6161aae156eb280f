"""`labctl play`: start three servers, write, kill the leader, read the write back."""

import secrets
import signal
import sys
import traceback

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.console.theme import Mark
from labctl.base.console.typed import plain_answer, yes_or_no
from labctl.base.errors import TIMED_OUT, USAGE, LabError, ServerSilent
from labctl.base.i18n.text import Text
from labctl.core.clients.endpoints import TIMEOUT_S, run_command, run_in_session
from labctl.core.clients.execute import CommandResult, result_text
from labctl.core.clients.grammar import parse_command
from labctl.core.clients.node_reads import read
from labctl.core.config.topology import LabSpec, free_base_port
from labctl.core.files.home import lab_folder
from labctl.core.lab.open_lab import OpenLab, open_for_change, open_lab
from labctl.core.lab.status import select_sids
from labctl.core.operations import kill_start as change
from labctl.core.operations.down import down
from labctl.core.operations.up import up
from labctl.core.runtimes.base import wait_until
from node.system.signals import HANGUP

_EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, HANGUP)
_SERVERS = ("1", "2", "3")
_PATH, _VALUE = "/greeting", "hello"
_POLL_S = 0.02
_TRIES = 3
_CHINESE_DIGITS = {"一": "1", "二": "2", "三": "3"}


def play(prediction: str, base_port: int | None, console: Console) -> None:
    """Play one game, and always remove its lab afterwards."""
    if prediction and _sid(prediction) not in _SERVERS:
        raise LabError.of("play.no-server", USAGE, said=prediction)
    with console.muting(*Role):  # a first game needs none of these
        _play_in_new_lab(prediction, base_port, console)
    console.suggest(Text("play.next"))


def _play_in_new_lab(prediction: str, base_port: int | None, console: Console) -> None:
    lab = f"play-{secrets.token_hex(3)}"
    shutting_down = False

    def on_signal(_signal: int, _frame: object) -> None:
        if not shutting_down:
            raise KeyboardInterrupt

    for exit_signal in _EXIT_SIGNALS:
        signal.signal(exit_signal, on_signal)
    console.heading(Text("play.head"))
    console.print(Text("play.intro"))
    spec = LabSpec(3, 0, "process", base_port or free_base_port(), None)
    try:
        up(lab, spec, console, together=False, sure=True)
        leader = _leader_of(open_lab(lab, console))
        _write(open_lab(lab, console), leader)
        guess = _ask_prediction(prediction, leader, console)
        console.gap()
        with open_for_change(lab, "kill", console) as running_lab:
            change.kill(running_lab, [str(leader)])
        new_leader = _leader_of(open_lab(lab, console))
        _print_outcome(guess, new_leader, console)
        _read_back(open_lab(lab, console), leader, new_leader, ask=not prediction)
    except KeyboardInterrupt as interrupt:
        shutting_down = True
        traceback.clear_frames(interrupt.__traceback__)  # one may hold the lab's lock
        raise
    finally:
        shutting_down = True  # set first: a closed terminal sends several signals
        if lab_folder(lab).exists():
            down(lab, console, sure=True)


def _leader_of(lab: OpenLab) -> int:
    return select_sids(["leader"], lab.look())[0]


def _send(lab: OpenLab, sid: int, line: str) -> CommandResult:
    command = parse_command(line)
    return run_in_session(
        lab, [sid], lambda client: run_command(lab, client, command, "do")
    )


def _write(lab: OpenLab, leader: int) -> None:
    """Write through the leader, and wait until all servers have the same data.

    Otherwise a follower that lags by a millisecond would lose the election to come.
    """
    _send(lab, leader, f"create {_PATH} {_VALUE}")
    sids = tuple(lab.topology.sids)
    get = parse_command(f"get {_PATH}")

    def all_have_it() -> bool:
        replies = [read(lab, sid, get) for sid in sids]
        zxids = [reply.call.zxid for reply in replies if reply and reply.ok]
        return len(zxids) == len(sids) and len(set(zxids)) == 1

    if not wait_until(all_have_it, TIMEOUT_S, _POLL_S):
        raise ServerSilent.of(
            "data.silent", TIMED_OUT, nodes=sids, limit=f"{TIMEOUT_S:g}"
        )
    params = {"path": _PATH, "value": _VALUE, "nodes": sids}
    lab.console.gap()
    lab.console.print(Text("play.written", params))


def _read_back(lab: OpenLab, old_leader: int, leader: int, *, ask: bool) -> None:
    """Ask whether the write has survived its server, then read it."""
    console = lab.console
    console.heading(Text("play.ask.survives", {"leader": old_leader, "path": _PATH}))
    guess = None
    if ask and console.is_interactive:  # a script that gives --answer types nothing
        guess = _ask_survival(console)
    reply = _send(lab, leader, f"get {_PATH}")
    console.print(Text("play.read", {"node": reply.node, "answer": result_text(reply)}))
    if guess is not None:
        is_right = guess == reply.ok
        console.result(
            Mark.of(is_right),
            Text("play.survives.right" if is_right else "play.survives.wrong"),
        )
    if reply.ok:
        console.print(Text("play.survived"))


def _ask_prediction(prediction: str, leader: int, console: Console) -> str:
    """Prompt for the next leader; ask again if the answer is no surviving node."""
    first, second = (sid for sid in (1, 2, 3) if sid != leader)
    params = {"leader": leader, "one": first, "other": second}
    console.heading(Text("play.ask", params))
    survivors = (str(first), str(second))
    for _ in range(_TRIES):
        if not prediction and console.is_interactive:
            console.prompt(Text("play.type", params))
            prediction = sys.stdin.readline().strip()
        if _sid(prediction) in survivors:
            return _sid(prediction)
        if not prediction:
            break
        key = "play.is-killed" if _sid(prediction) == str(leader) else "play.not-a-node"
        console.warning(Text(key, {**params, "said": prediction}))
        prediction = ""
    console.note(Text("play.unsaid"))
    return ""


def _ask_survival(console: Console) -> bool | None:
    """Prompt for yes or no; None if the player only wants to watch."""
    for _ in range(_TRIES):
        console.prompt(Text("play.type.survives"))
        entry = sys.stdin.readline().strip()
        guess = yes_or_no(entry)
        if guess is not None or not entry:
            return guess
        console.warning(Text("play.not-yes-or-no", {"said": entry}))
    return None


def _sid(answer: str) -> str:
    sid = plain_answer(answer).removeprefix("n").removesuffix("号").strip()
    return _CHINESE_DIGITS.get(sid, sid)


def _print_outcome(guess: str, leader: int, console: Console) -> None:
    key = "play.right" if guess == str(leader) else "play.wrong"
    params = {"said": guess, "leader": leader}
    if guess:
        console.result(Mark.of(guess == str(leader)), Text(key, params))
    else:
        console.result(Mark.NONE, Text("play.was", params))
    console.print(Text("play.why"))
