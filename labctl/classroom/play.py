"""`labctl play`: start three servers, predict the next leader, kill the current one."""

import secrets
import signal
import sys
import traceback

from labctl.cluster.lab import open_for_change, open_lab
from labctl.cluster.status import verdict
from labctl.config.topology import LabSpec, free_base_port
from labctl.console.console import Console
from labctl.console.line import BRIEF, STORY
from labctl.errors import USAGE, LabError
from labctl.i18n.text import Text
from labctl.lifecycle import change
from labctl.lifecycle.down import down
from labctl.lifecycle.up import up
from labctl.system.home import lab_folder
from node.system.signals import HANGUP

# Messages that a first game does not need: client addresses and suggested commands.
_SUPPRESSED_MESSAGES = "connect down.run next.break next.start plan target.is".split()
_EXIT_SIGNALS = (signal.SIGINT, signal.SIGTERM, HANGUP)
_SERVERS = ("1", "2", "3")


def play(prediction: str, base_port: int | None, console: Console) -> None:
    """Play one game, and always remove its lab afterwards."""
    if prediction and _sid(prediction) not in _SERVERS:
        raise LabError.of("play.no-server", USAGE, said=prediction)
    lab = f"play-{secrets.token_hex(3)}"
    if console.level == STORY:
        console.level = BRIEF
    console.hidden_keys = frozenset(_SUPPRESSED_MESSAGES)
    shutting_down = False

    def on_signal(_signal: int, _frame: object) -> None:
        if not shutting_down:
            raise KeyboardInterrupt

    for exit_signal in _EXIT_SIGNALS:
        signal.signal(exit_signal, on_signal)
    console.print(Text("play.intro"))
    spec = LabSpec(3, 0, "process", base_port or free_base_port(), None)
    try:
        up(lab, spec, console, together=False, sure=True)
        leader = verdict(open_lab(lab, console).look()).leader
        guess = _ask_prediction(prediction, leader, console)
        with open_for_change(lab, "kill", console) as running_lab:
            change.kill(running_lab, [str(leader)])
        new_leader = verdict(open_lab(lab, console).look()).leader
        _print_outcome(guess, new_leader, console)
    except KeyboardInterrupt as interrupt:
        shutting_down = True
        traceback.clear_frames(interrupt.__traceback__)  # one may hold the lab's lock
        raise
    finally:
        shutting_down = True  # set first: a closed terminal sends several signals
        if lab_folder(lab).exists():
            down(lab, console, sure=True)
    console.print(Text("play.next"))


def _ask_prediction(prediction: str, leader: int, console: Console) -> str:
    """Prompt for the next leader; ask again if the answer is no surviving node."""
    first, second = (sid for sid in (1, 2, 3) if sid != leader)
    params = {"leader": leader, "one": first, "other": second}
    console.print(Text("play.ask", params))
    for _ in range(2):
        if not prediction and console.is_interactive:
            console.print(Text("play.type", params))
            prediction = sys.stdin.readline()
        guess = _sid(prediction)
        if guess in (str(first), str(second)):
            return guess
        if not (guess and console.is_interactive):
            break
        prediction = ""
    console.print(Text("play.unsaid"))
    return ""


def _sid(answer: str) -> str:
    return answer.strip().lower().removeprefix("n")


def _print_outcome(guess: str, leader: int, console: Console) -> None:
    key = "play.right" if guess == str(leader) else "play.wrong"
    params = {"said": guess, "leader": leader}
    console.print(Text(key if guess else "play.was", params))
    console.print(Text("play.why"))
