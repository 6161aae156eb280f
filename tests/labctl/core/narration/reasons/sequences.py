"""Seeded command sequences on simulated labs, and the reason checker run over them.

    python -m tests.labctl.core.narration.reasons.sequences FIRST LAST

prints a line per seed, so an interrupted run can go on from the next one.
"""

import json
import re
import sys
from random import Random
from unittest.mock import patch

from labctl.base.errors import BUG
from labctl.cli.commands import load as load_commands
from labctl.core.events import lab_events
from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from simulator.bugs.bug import Bug
from simulator.bugs.plant import BUGS
from tests.labctl.core.narration.reasons.checker import Checker
from tests.labctl.core.narration.reasons.printed import Printed

SEQUENCE_COUNT = 500
COMMANDS_PER_SEQUENCE = 5  # after `up`
NO_BUG = "none"  # changes nothing, but the monitor runs as it does for a bug
ONE_VOTER_FILE = "ONE-VOTER.cfg"  # `up --nodes` starts at two, so this takes a zoo.cfg
_SETTINGS_FILE = re.compile(r"SETTINGS\((.*?)\)")  # stands for a lab file with these
_ONE_VOTER_CONFIG = """\
tickTime=2000
initLimit=10
syncLimit=5
standaloneEnabled=false
dataDir={folder}
clientPort=2181
server.1=127.0.0.1:2888:3888
"""


def random_commands(seed):
    """Return a seed's command sequence; odd seeds cycle through the planted bugs."""
    rng = Random(seed)
    voters = 1 + seed // 2 % 7 if seed % 3 else rng.choice((3, 4, 5))
    observers = rng.choice((0, 0, 1, 2)) if voters > 1 else 0
    up = f"up --nodes {voters} --observers {observers}"
    if voters == 1:
        up = f"up --config {ONE_VOTER_FILE}"
    elif not seed % 2 and rng.random() < 0.5:  # the planted bugs count plain majorities
        up += f" -f SETTINGS({','.join(_random_groups(rng, voters))})"
    if rng.random() < 0.3:
        up += " --together"
    up += f" --bug {sorted(BUGS)[seed // 2 % len(BUGS)] if seed % 2 else NO_BUG}"
    sids = range(1, voters + observers + 1)
    commands = [up, *(_command(rng, sids) for _ in range(COMMANDS_PER_SEQUENCE))]
    if rng.random() < 0.5:
        commands.append("heal --all")
    return commands


def _random_groups(rng, voters):
    """Yield the settings of one to three groups; some votes weigh 0, 2 or 3."""
    sids = rng.sample(range(1, voters + 1), voters)
    count = rng.randint(1, min(3, voters))
    for group in range(count):
        yield f"group.{group + 1}={':'.join(map(str, sorted(sids[group::count])))}"
    yield f"weight.{sids[0]}={rng.choice((1, 2, 3))}"  # so one server can lead
    for sid in sids[1:]:
        if rng.random() < 0.3:
            yield f"weight.{sid}={rng.choice((0, 2, 3))}"


def _command(rng, sids):
    target = rng.choice(sids)
    target_or_leader = rng.choice((target, "leader"))
    choices = [
        f"kill {target_or_leader}",
        f"crash {target_or_leader}",
        f"restart {target_or_leader}",
        "start all",
        f"disk {target} --fsync-delay 3s --for 12s",
        f"disk {target_or_leader} --fsync-delay {rng.choice((2, 12))}s",
        f"do --node {target} --async --session-timeout 4s --hold 9s 'create -e /s 1'",
        f"do --node {target} 'create /a 1' 'set /a {target}' 'get /a'",
        f"do --node {target} 'create -e /e 1' 'get /a'",
    ]
    if len(sids) > 1:
        side = ",".join(map(str, rng.sample(sids, rng.randint(1, len(sids) // 2))))
        other = rng.choice([sid for sid in sids if sid != target])
        packet = rng.choice(("ACK", "PROPOSAL", "COMMIT", "NEWLEADER", "NOTIFICATION"))
        choices += [
            f"partition {side} / rest",
            f"partition {target_or_leader} / rest",
            f"partition {' / '.join(map(str, sids))}",
            f"kill {side}",
            f"cut '{target}->{other}' --for 12s",
            f"hold '{target}->{other}' --from {packet}",
            f"pause {target_or_leader} --for 12s",
            "heal --all",
            "heal --all",
        ]
    return rng.choice(choices)


def harmless_bug():
    """Register a no-op bug, so that `--bug none` is accepted."""
    return patch.dict(BUGS, {NO_BUG: Bug(NO_BUG, "", [])})


def _with_files(command, folder):
    """Write the file that a command stands for, and return it with the file's path."""
    if ONE_VOTER_FILE in command:
        (folder / "zoo.cfg").write_text(_ONE_VOTER_CONFIG.format(folder=folder))
        (folder / "myid").write_text("1")
        return command.replace(ONE_VOTER_FILE, str(folder / "zoo.cfg"))
    if match := _SETTINGS_FILE.search(command):
        settings = dict(setting.split("=") for setting in match[1].split(","))
        lab = {"apiVersion": "labctl/v1", "kind": "Lab", "settings": settings}
        (folder / "lab.yaml").write_text(json.dumps(lab))
        return command.replace(match[0], str(folder / "lab.yaml"))
    return command


def check(commands, seed=1):
    """Run commands in a new lab; return the checker after verifying the run."""
    command_end_times_ms = []
    with (
        harmless_bug(),
        Sandbox(seed) as sandbox,
        Printed().capturing() as printed,
    ):
        for command in commands:
            result = sandbox.run(_with_files(command, sandbox.home))
            assert result.code != BUG, f"{command}: {result.err}"
            assert sandbox.folder.exists(), f"{command}: {result.err}"
            command_end_times_ms.append(sandbox.now_ms)
        records = sandbox.records()
    open_event = records[0].event
    checker = Checker(
        Recording("", records, open_event.voters, open_event.observers), printed
    )
    checker.check(command_end_times_ms)
    if commands[0].endswith(f"--bug {NO_BUG}"):
        events = (record.event for record in records)
        verdicts = (e for e in events if isinstance(e, lab_events.GuaranteeBroken))
        checker.findings += [f"correct servers get {verdict}" for verdict in verdicts]
    return checker


def main(first, last):
    failed = False
    for seed in range(first, last + 1):
        checker = check(random_commands(seed), seed)
        lines = [f"seed {seed}: {checker.checked_counts.total()} reasons"]
        if checker.findings:
            failed = True
            lines += [f"  {'; '.join(random_commands(seed))}"]
            lines += [f"  FALSE {finding}" for finding in checker.findings]
        sys.stdout.write("\n".join(lines) + "\n")
        sys.stdout.flush()
    return int(failed)


if __name__ == "__main__":
    load_commands()
    sys.exit(main(int(sys.argv[1]), int(sys.argv[2])))
