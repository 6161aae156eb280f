"""Waits until a run's programs are at rest, and judges what they have printed."""

import time

from labctl.base.i18n.text import Text, text
from labctl.base.system.processes import rest
from labctl.testing.turns.exclusion import Claim, Exclusion
from labctl.testing.turns.gate import Gate
from labctl.testing.turns.player import Player

POLL_S = 0.1
_QUIET_S = 0.05  # stands for rest where that cannot be seen
_PAUSES_S = (0.0005, 0.02)  # between two looks at the threads: the first, the longest
_SPINNING_CPU_S = 2.0  # a program that computes for so long may never rest
_START_LIMIT_S = 120.0  # of computing before it connects, as a build does


class Stage:
    """The programs of one run, with the servers that they share."""

    def __init__(self, gate: Gate, language: str, *, sees_rest: bool) -> None:
        self.gate = gate
        self.players: dict[str, Player] = {}  # in the order of their turns
        self.exclusion: Exclusion | None = None
        self.sees_rest = sees_rest
        self._language = language
        self._detector = rest.RestDetector()

    def await_rest(self) -> None:
        """Return when nothing will happen without a turn; AssertionError on two."""
        pause_s = _PAUSES_S[1]
        while True:
            self._await_threads()
            if self._look():
                continue
            pending = [it for it in self.players.values() if it.is_pending]
            if not pending:
                return
            time.sleep(pause_s)
            for player in pending:
                player.expected_s -= pause_s
            pause_s = min(2 * pause_s, POLL_S)

    def _await_threads(self) -> None:
        players = self.players.values()
        roots = [
            *(it.keeper_pid for it in players),
            *(it.pid for it in self.gate.servers),
        ]
        is_starting = any(it.expected_s > 0 and not it.has_connected for it in players)
        limit_s = _START_LIMIT_S if is_starting else _SPINNING_CPU_S
        began_cpu_s = self._detector.cpu_seconds()
        pause_s, longest_s = _PAUSES_S
        while self.sees_rest and not self._detector.is_at_rest(roots):
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, longest_s)
            if pause_s == longest_s:
                if is_starting and self._has_newcomer():
                    is_starting, limit_s = False, _SPINNING_CPU_S
                    began_cpu_s = self._detector.cpu_seconds()
                self.sees_rest = self._detector.cpu_seconds() - began_cpu_s < limit_s
        if not self.sees_rest:
            time.sleep(_QUIET_S)

    def _has_newcomer(self) -> bool:
        connections, _ = self.gate.look(self.players)
        return any(not self.players[it.program].has_connected for it in connections)

    def _look(self) -> bool:
        """Bring the players up to date; return whether that has ended a session."""
        connections, open_sessions = self.gate.look(self.players)
        ended: set[int] = set()
        orphans: set[int] = set()
        gone = {name for name, it in self.players.items() if not it.program.is_running}
        for name, player in self.players.items():
            own = [it for it in connections if it.program == name]
            player.update(own, name not in gone)
            ended |= player.sessions - open_sessions
            player.sessions &= open_sessions
            if name in gone:
                orphans |= player.sessions
        if self.exclusion:
            self.exclusion.end_sessions(ended)
            self._judge(self.exclusion, gone)
        if orphans:  # nobody needs to wait for their timeouts
            self.gate.expire(orphans)
        return bool(orphans)

    def _judge(self, exclusion: Exclusion, gone: set[str]) -> None:
        """Of lines that may have come in any order, the holder's count as the first."""
        holder = exclusion.claim and exclusion.claim.program
        players = sorted(self.players.values(), key=lambda it: it.name == holder)
        printed = [(player, player.program.lines) for player in players]
        for player, lines in sorted(printed, key=lambda it: it[0].name != holder):
            news, player.judged_count = lines[player.judged_count :], len(lines)
            for line in news:
                claim = Claim(player.name, player.informed_by, line)
                if rival := exclusion.rival_of(claim):
                    raise AssertionError(self._two_at_once(rival, claim))
            if player.name in gone:
                exclusion.end_program(player.name)

    def _two_at_once(self, first: Claim, second: Claim) -> str:
        params = {
            "first": first.program,
            "first_line": first.line,
            "second": second.program,
            "second_line": second.line,
        }
        return text(Text("search.two", params), self._language)
