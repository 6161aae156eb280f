"""Follows the lab's advice to the letter, knowing only what it has printed."""

import re
from pathlib import Path

from tests.labctl.core.forecasts.sentences import after_last, find
from tests.support.messages import wording
from tests.support.suggested_commands import suggested_commands

REPAIRS = {}  # by catalog key, in the order in which a reader would act on them
_ROUNDS_MAX = 8
_LINE = re.compile(r" +n\d+/zoo\.cfg\S* +(?:\(no (\S+)\)|(\S+?)=(.*))")
_REPAIR_LABEL = re.escape(wording("label.repair"))
_SETTING = re.compile(rf"! (n\d+)/zoo\.cfg.*\n.*\n +{_REPAIR_LABEL} +([\w.]+)=(\w+)")


def repair(*keys):
    return lambda follow: REPAIRS.update(dict.fromkeys(keys, follow)) or follow


def set_line(path, key, value):
    """Replace, add or, with None, delete a setting."""
    lines = [x for x in path.read_text().splitlines() if not x.startswith(f"{key}=")]
    if value is not None:
        lines.append(f"{key}={value}")
    path.write_text("\n".join(lines) + "\n")


def run_commands(lab, said):
    commands = (c.removeprefix("labctl ") for c in suggested_commands(said[0]))
    return "".join(lab.run(command)[1] for command in commands)


repair("files.full-disk")(run_commands)


@repair("edit.lab-line", "edit.lab-line.changed")
def restore_lab_line(lab, said):
    set_line(lab.folder / f"n{said['sid']}/zoo.cfg", *said["line"].split("=", 1))
    return lab.run(f"restart {said['sid']}")[1]


@repair("files.data-dir-twice")
def restore_data_dir(lab, said):
    node = said["where"].partition("/")[0]
    set_line(lab.folder / node / "zoo.cfg", "dataDir", said["first_folder"])
    return lab.run(f"restart {node}")[1]


@repair("files.my-id-twice")
def write_myid(lab, said):
    Path(said["myid"]).write_text(said["number"])
    return run_commands(lab, said)


@repair("files.members.repair")
def replace_member_lines(lab, said):
    listing = re.findall(r"(?:\n +server\.\S+)+", said.string[: said.start()])[-1]
    for sid in said["nodes"].split(","):
        path = lab.folder / f"n{sid}/zoo.cfg"
        path.write_text(re.sub(r"(?m)^server\..*\n", "", path.read_text()))
        for line in listing.split():
            set_line(path, *line.split("=", 1))
    return run_commands(lab, said)


@repair("files.repair")
def correct_lines(lab, said):
    """Of each pair of lines above the advice, the second is the other server's."""
    listing = after_last("files.disagree", said.string[: said.start()])
    for absent_key, key, value in _LINE.findall(listing)[1::2]:
        set_line(Path(said["path"]), absent_key or key, value.strip() or None)
    return run_commands(lab, said)


@repair("files.repair.myid")
def correct_lines_and_myid(lab, said):
    Path(said["myid"]).write_text(said["sid"])
    return correct_lines(lab, said)


@repair("files.loopback")
def write_host_names(lab, said):
    for line in said.re.finditer(said.string):
        path = lab.folder / line["where"].partition(":")[0]
        key = f"server.{line['sid']}="
        path.write_text(
            path.read_text().replace(key + line["host"], f"{key}n{line['sid']}")
        )
    return lab.run("restart all")[1]


def restore_line(lab, line):
    paths = sorted(lab.folder.glob("n*/zoo.cfg"))
    changed = [path for path in paths if line not in path.read_text().splitlines()]
    for path in changed:
        set_line(path, *line.split("=", 1))
    return "".join(lab.run(f"restart {path.parent.name}")[1] for path in changed)


@repair("files.finding")
def apply_suggested_setting(lab, said):
    if advice := find("doctor.restore-line", said.string):
        return restore_line(lab, advice["line"])
    suggestion = _SETTING.search(said.string)
    assert suggestion, f"no line to write: {said[0]}"
    node, key, value = suggestion.groups()
    set_line(lab.folder / node / "zoo.cfg", key, value)
    return lab.run(f"restart {node}")[1]


repair(
    "edit.unapplied",
    "why.repair.more",
    "why.repair.commands",
    "why.repair.reconnect",
    "why.repair.go",
    "why.repair.epoch",
    "files.removed",
)(run_commands)


@repair("files.solo.next")
def replace_solo_data(lab, said):
    """The comparison says what a wipe does; this reader gives up the solo writes."""
    has_diverged = bool(find("data.diff.diverged.repair", run_commands(lab, said)))
    assert has_diverged == (lab.names_on(said["sid"]) != lab.names_on(said["number"]))
    lab.run(f"wipe {said['sid']} --yes")
    return lab.run(f"start {said['sid']}")[1]


@repair("why.repair.two-histories")
def give_up_newer_writes(lab, said):
    lab.acknowledged.clear()  # as the advice warns
    return run_commands(lab, said)


def next_advice(output):
    return next(((key, said) for key in REPAIRS if (said := find(key, output))), None)


def follow_advice(lab, output):
    """Repair until no advice is left, judge the result, and return the keys."""
    running = lab.nodes(up=True)
    # A learner tries both sides first. Under a fault, that would outdate the advice.
    if (alone := lab.nodes(state="STANDALONE")) and not lab.status()["faults"]:
        lab.run(f"do --node {min(alone)} 'create /solo'")
        lab.write()
    followed = []
    while advice := next_advice(output):
        key, said = advice
        followed.append(key)
        assert len(followed) <= _ROUNDS_MAX, f"the advice never ends: {followed}"
        printed = REPAIRS[key](lab, said)
        refusal = printed if find("edit.refused", printed) else ""
        output = refusal + lab.describe()
    assert lab.is_edited or len(followed) == 1, f"one repair was too few: {followed}"
    assert running <= lab.nodes(up=True), "the repair has ended a server"
    if find("waiting.SlowHandshakes", output):  # the lab has said that a write may fail
        run_commands(lab, find("next.heal", output))
    status = lab.status()
    if not status["faults"]:
        assert lab.nodes(up=True) == lab.nodes(serving=True), "a server stays out"
    assert lab.write(), "the repaired lab takes no write"
    readers = {lab.status()["leader"]} if status["faults"] else lab.nodes(serving=True)
    for sid in readers:
        assert lab.acknowledged <= lab.names_on(sid), f"n{sid} lacks a write"
    return followed
