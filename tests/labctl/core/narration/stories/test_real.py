"""The clients' story and picture under random faults, with kazoo and Java programs."""

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest

from labctl import LabError
from labctl.core.events.recording import parse
from labctl.core.runtimes.files import saved_lines
from labctl.testing.lab import ZooKeeperLab
from tests.labctl.core.narration.stories import moves
from tests.labctl.core.narration.stories.judge import (
    Entry,
    Servers,
    check_picture,
    check_story,
    check_table,
    connections_of,
    drawn,
)
from tests.support.seeds import fresh_seeds
from tools.harness import java
from tools.harness.labs import ROOT
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.interop]

PROGRAMS = ROOT / "tests/data/programs"
SECONDS = (2, 4, 6)  # sessions last 4, and the servers' patience 3
JAVA_REQUESTS = ("addWatch /q", "removeWatches /q")  # kazoo has neither


class JournalledPrograms:
    """A and B use kazoo, and C uses Java's client."""

    def __init__(self, lab, folder):
        self.lab, self.folder = lab, folder
        path = os.pathsep.join([java.classpath(), str(folder)])
        source = PROGRAMS / "Journal.java"
        subprocess.run(["javac", "-cp", path, "-d", folder, source], check=True)
        kazoo = [sys.executable, PROGRAMS / "journal.py"]
        commands = kazoo, kazoo, ["java", "-cp", path, "Journal"]
        lab.do("create /q")
        for name, command in zip(moves.CLIENTS, commands, strict=True):
            (folder / f"{name}.in").touch()
            lab.start_program(name, [*command, "{connect}", "{name}"])

    def send(self, name, request):
        print(name, request)  # noqa: T201  (shown with a failure)
        with (self.folder / f"{name}.in").open("a") as requests:
            requests.write(f"{request}\n")

    def run(self, line):
        print(line)  # noqa: T201
        command, *words = shlex.split(line)
        options = {
            word.removeprefix("--"): dict(enumerate(words)).get(at + 1, True)
            for at, word in enumerate(words)
            if word.startswith("--")
        }
        arguments = line.partition(" --")[0]
        try:
            self.lab.run(command, *shlex.split(arguments)[1:], **options)
        except LabError as error:  # such as `kill leader` when there is none
            print(error)  # noqa: T201
            assert error.code != 2

    def journal(self):
        """Return what they have written; a program's end closes its connection."""
        journal = []
        for program in self.lab.status().programs.values():
            lines = (self.folder / f"{program.name}.out").read_text().splitlines()
            if program.state not in ("running", "paused"):
                lines.append('["started", 0, []]')
            own, unanswered = [], []
            for what, session, detail in map(json.loads, lines):
                if what == "sent":  # it may take effect although its program is killed
                    reply = (*detail, "unknown")
                    unanswered = [Entry(program.name, "replied", session, reply)]
                    continue
                if what in ("replied", "started"):
                    own += unanswered if what == "started" else []
                    unanswered = []
                ended = connections_of(own) if what == "started" else ()
                own += [Entry(program.name, "killed", it) for it in ended]
                own.append(Entry(program.name, what, session, tuple(detail)))
            journal += own
        return journal

    def records(self):
        folder = Path(self.lab._request("location"))
        files = [folder / "lab.jsonl", *folder.glob("n*/events.jsonl")]
        return parse("", (line for file in files for line in saved_lines(file))).records

    def judge(self, check):
        """Compare at a moment of rest; the recording is a moment behind the servers."""
        failures = []

        def agrees():
            journal, servers = self.journal(), Servers.ask(self.lab.json)
            try:
                check(self.records(), journal, servers)
            except AssertionError as failure:
                failures.append(failure)
                return False
            return True

        try:
            wait_for(agrees, "the recording to agree with the clients and the servers")
        except AssertionError as timeout:
            raise failures[-1] from timeout


def check_frame(records, journal, servers):
    check_picture(drawn(records), journal, servers)
    check_table(records, journal, servers)


def program_fault(rng, name):
    timed = f"--for {rng.choice(SECONDS)}s"
    faults = [f"pause {name} {timed}", f"start {name}", f"restart {name}"]
    return rng.choice(
        [*faults, *(moves.client_fault(rng, name, SECONDS) for _ in "1234")]
    )


@pytest.mark.full(in_system=["0"])
@pytest.mark.parametrize("seed", [0, 1, *fresh_seeds(20)])
def test_story_and_picture_agree_with_programs_and_servers(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    rng = Random(seed)
    with ZooKeeperLab(runtime="process") as lab:
        programs = JournalledPrograms(lab, tmp_path)
        for _ in range(5):
            for name in rng.choices(moves.CLIENTS, k=5):
                is_rare = name == "C" and rng.random() < 0.3
                request = (
                    rng.choice(JAVA_REQUESTS) if is_rare else moves.request(rng, name)
                )
                programs.send(name, request)
            if rng.random() < 0.5:
                programs.run(moves.server_fault(rng, SECONDS))
            else:
                programs.run(program_fault(rng, rng.choice(moves.CLIENTS)))
            programs.judge(check_frame)
            if rng.random() < 0.6:
                programs.run("heal --all")
                programs.run("start all")
        programs.run("heal --all")
        programs.run("start all")
        programs.judge(check_frame)
        programs.judge(check_story)
