"""A seeded search: random faults, restarts and writes, with real writes as the judge.

Faults are drawn from the declarations in `labctl.core.events.fault_kinds`. A new kind
is searched as soon as it exists, and a new parameter fails until `PARAMETERS` has it.
"""

import json
import re
import shlex
from dataclasses import fields
from random import Random

from labctl.core.events import fault_kinds as kinds
from labctl.core.faults.grammar import MESSAGE_TYPES
from tests.labctl.core.events.test_fault_kinds import declared_kinds
from tests.labctl.core.forecasts.sentences import find

# Only containers can carry out the others.
KINDS = [kind for kind in declared_kinds() if kind.carrier != kinds.CONTAINER_FAULTS]
# Half of the draws are messages of a write.
MESSAGES = ["PROPOSAL", "ACK", "COMMIT"] * (len(MESSAGE_TYPES) // 3) + MESSAGE_TYPES
PARAMETERS = {
    "ms": [50, 1200, 300_000],
    "jitter_ms": [0, 20],
    "from_type": [""] * 12 + MESSAGES,
    "message": MESSAGES,
    "times": [1, 3, 200],
    "after_syncs": [0, 0, 1, 3],
    "offset_ms": [-30_000, 300_000],
    "action": ["isolate", "delay", "hold", "lose"],
    "client": [kinds.ALL_CLIENTS],
    "messages": ["requests", "replies"],
    "selection": [kinds.RequestFilter()],
    "delay": [kinds.Delay(50), kinds.Delay(300_000)],
}
PROCESS_COMMANDS = ["restart {}", "restart all --rolling", "kill {}", "start down"]
WRITE = "do --session-timeout 40s 'create -s /w 1'"
SLOW_WRITE_S = 4  # a `do` may give up on a slower one


def draw_fault(rng: Random, sids: list[int]) -> tuple[kinds.FaultKind, str]:
    """Return a random fault, and the command line that sets it."""
    kind = rng.choice(KINDS)
    some = rng.sample(sids, rng.randint(1, len(sids) - 1))
    rest = [sid for sid in sids if sid not in some]
    choices = PARAMETERS | {"groups": [(tuple(some), tuple(rest))]}
    fault = kind(*(rng.choice(choices[field.name]) for field in fields(kind)))
    target = ",".join(map(str, some))
    if isinstance(fault, kinds.Partition):
        target = fault.detail
    elif isinstance(fault, kinds.LinkFault):
        a, b = some[0], rest[0]
        target = rng.choice([f"{a}-{b}", f"{a}->{b}", "leader->*", "*->leader"])
    elif isinstance(fault, kinds.ClientFault):
        target = _client_arguments(fault)
    line = " ".join([fault.command, target, *fault.options])
    return fault, line + " --out-of-model" * bool(fault.effect.loses)


def _client_arguments(fault: kinds.ClientFault) -> str:
    options = {
        "isolate": "",
        "lose": f"--lose {fault.lost_message}",
        "hold": f"--messages {fault.messages}",
        "delay": f"{fault.delay.ms}ms --messages {fault.messages}",
    }
    return f"{fault.client} {options[fault.action]}"


class Search:
    """One sequence, on a lab that `execute(args) -> (code, stdout, stderr)` drives."""

    def __init__(self, seed: int, execute, up_options: str = "") -> None:
        self.rng = Random(seed)
        self.execute = execute
        self.is_patient = seed % 2 == 1
        self.sids = list(range(1, self.rng.choice((3, 3, 5)) + 1))
        self.up = f"up --nodes {len(self.sids)} {up_options}"
        self.faults: list[kinds.FaultKind] = []

    def run(self, line: str) -> tuple[int, str]:
        code, out, err = self.execute(shlex.split(line))
        print(f"$ {line}  (exit {code}) {err}")  # noqa: T201  (shown with a failure)
        assert code != 70, err  # a bug in labctl
        return code, out + err

    def ask(self, line: str):
        return json.loads(self.execute([*line.split(), "--json"])[1])

    def play(self) -> None:
        assert self.run(self.up + " --patient" * self.is_patient)[0] == 0
        for _ in range(self.rng.randint(1, 3)):
            fault, line = draw_fault(self.rng, self.sids)
            code, output = self.run(line)
            assert code != 2, output  # a usage error
            self.faults.append(fault)
            if self.rng.random() < 0.4:
                sid = self.rng.choice(self.sids)
                self.run(self.rng.choice(PROCESS_COMMANDS).format(sid))
            if self.rng.random() < 0.4:
                self.check_verdict()
        self.check_votes()
        self.check_verdict()
        self.check_full_repair()

    def check_verdict(self) -> None:
        """A write succeeds if `status` says so; else only once a server returns."""
        if any(fault.effect.holds_from == "PING" for fault in self.faults):
            self.run("wait 2s")  # the verdict does not await a connection's first PING
        before = self.ask("status")
        (why,) = self.ask("why")["answers"]
        remark = why["waiting"] or ""
        print(before["can_commit"], why["state"], remark)  # noqa: T201
        node = f" --node {before['leader']}" if before["leader"] else ""
        if "(disk full" in remark:  # the leader may be the one that exits
            node = ""
        code, output = self.run(WRITE + node)
        after = self.ask("status")
        if not before["can_commit"]:
            has_returned = _serving(after) - _serving(before)
            assert code or has_returned or self._revealed_a_gap(remark), output
        elif code:
            said = find("waiting.SlowCommits", remark)
            is_slow = said and float(said["seconds"]) >= SLOW_WRITE_S
            is_announced = is_slow or find("waiting.ClientsHindered", remark)
            assert is_announced or self._was_last_write(before, after), output

    def _revealed_a_gap(self, remark: str) -> bool:
        """Whether the write showed a follower its loss, so that it joined again."""
        if not find("waiting.LostWrites", remark):
            return False
        recording = self.execute(["export", "-f", "jsonl"])[1]
        since_write = recording.rpartition('"event":"VerbGiven"')[2]
        return "protocol: Got zxid" in since_write and "SyncReceived" in since_write

    def _was_last_write(self, before, after) -> bool:
        """Whether the session, itself a write, committed and so set off a fault."""
        effects = [fault.effect for fault in self.faults]
        is_set_off = any(
            effect.syncs_until_full is not None
            or effect.loses
            or effect.holds_from not in ("", kinds.EVERY_MESSAGE)
            for effect in effects
        )
        zxids = [
            max(int(node["zxid"] or "0", 16) for node in status["nodes"])
            for status in (before, after)
        ]
        has_exits = sum(n["up"] for n in after["nodes"]) < sum(
            n["up"] for n in before["nodes"]
        )
        return is_set_off and (zxids[1] > zxids[0] or has_exits)

    def check_votes(self) -> None:
        """The votes that explain a LOOKING server carry their candidates' data."""
        nodes = {node["id"]: node for node in self.ask("status")["nodes"]}
        for sid in (sid for sid in nodes if nodes[sid]["state"] == "LOOKING"):
            (why,) = self.ask(f"why {sid}")["answers"]
            now = {node["id"]: node for node in self.ask("status")["nodes"]}
            if now != nodes:  # real servers do not wait for us
                return
            latest_round = max((vote["round"] for vote in why["votes"]), default=0)
            for vote in why["votes"]:
                candidate = nodes[vote["leader"]]
                if nodes[vote["voter"]]["state"] == candidate["state"] == "LOOKING":
                    # A late vote of an earlier round may predate the candidate's epoch.
                    is_late = vote["heard"] and vote["round"] < latest_round
                    is_outdated = is_late and vote["epoch"] < candidate["epoch"]
                    assert vote["epoch"] == candidate["epoch"] or is_outdated, why
            for rule in why["rules"]:
                if rival := re.match(r"over n(\d): .*epoch \d+ > (\d+)", rule):
                    loser = nodes[int(rival[1])]
                    assert loser["epoch"] in (None, int(rival[2])) or (
                        loser["epoch"] > nodes[sid]["epoch"]  # it has synced since
                    ), why

    def check_full_repair(self) -> None:
        """Once nothing is broken, every server serves and takes a write."""
        assert self.run("heal --all")[0] == 0
        if not all(node["up"] for node in self.ask("status")["nodes"]):
            assert self.run("start down")[0] == 0
        assert self.run("wait synced --timeout 90s")[0] == 0
        status = self.ask("status")
        assert (status["can_commit"], status["faults"]) == (True, [])
        for sid in self.sids:
            assert self.run(f"{WRITE} --node {sid}")[0] == 0


def _serving(status) -> set[tuple[int, int]]:
    return {(node["id"], node["epoch"]) for node in status["nodes"] if node["serving"]}
