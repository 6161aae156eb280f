"""What learners do to a lab. A step is a command line, or a function of its folder."""

import re
from functools import partial
from random import Random

from tests.support import config_edits as edits

_HARMLESS_FAULTS = ["clock {} +1s", "clock {} -5m", "disk {} --torn-tail"]
_FAULTS = [
    "kill {a}",
    "kill leader",
    "kill {a},{b}",
    "pause {a}",
    "pause leader --for 14s",
    "partition {a} / rest",
    "partition leader / rest --for 20s",
    "cut {a}-{b}",
    "hold leader->*",
    "hold *->leader",
    "hold *->leader --from ACK",
    "delay {a}-{b} 6s",
    "delay leader->* 1200ms",
    "disk {a} --fsync-delay 30s",
    "disk all --fsync-delay 30s",
    "disk all --fsync-delay 1s",
    "disk {a},{b} --full",
]
_SEQUELS = [
    "restart {a}",
    "kill leader",
    "kill {a}",
    "start all",
    "wait 15s",
    "heal --all",
]


def copy_config(folder, source, target, corrected=()):
    """Copy a zoo.cfg as tutorials say, and correct some of its keys."""
    path = folder / f"n{target}/zoo.cfg"
    own = dict(line.split("=", 1) for line in path.read_text().splitlines())
    path.write_text((folder / f"n{source}/zoo.cfg").read_text())
    for key in corrected:
        edits.replace(folder, target, f"^{key}=.*", lambda _, k=key: f"{k}={own[k]}")


def renumber(folder, sid, server_id, files=edits.SIDS):
    edits.set_myid(folder, sid, server_id)
    for other in files:
        edits.replace(folder, other, rf"^server\.{sid}=", f"server.{server_id}=")


def rename_host(folder, sid, member, host):
    edits.replace(folder, sid, rf"^(server\.{member}=)[^:]+", rf"\g<1>{host}")


def swap_ids(folder, one, other):
    edits.set_myid(folder, one, other)
    edits.set_myid(folder, other, one)


def set_everywhere(folder, line, files=edits.SIDS):
    for sid in files:
        path = folder / f"n{sid}/zoo.cfg"
        others = re.sub(rf"(?m)^{line.partition('=')[0]}=.*\n", "", path.read_text())
        path.write_text(f"{others}{line}\n")


def harmless_fault(seed):
    rng = Random(f"harmless {seed}")
    return rng.choice(_HARMLESS_FAULTS).format(rng.choice(edits.SIDS))


def draw(seed):
    """Return the steps of a seed; the first is its `up`."""
    rng = Random(seed)

    def some(lines, low, high):
        chosen = [rng.choice(lines) for _ in range(rng.randint(low, high))]
        pairs = [rng.sample(edits.SIDS, 2) for _ in chosen]
        return [x.format(a=a, b=b) for x, (a, b) in zip(chosen, pairs, strict=True)]

    match rng.choice(["edit", "edit", "edit", "faults", "reconfig"]):
        case "edit":
            return ["up", *_draw_edit(rng), *some(_FAULTS, 0, 1), *some(_SEQUELS, 0, 1)]
        case "faults":
            up = rng.choice(["up", "up --nodes 5", "up --observers 1"])
            return [up, *some(_FAULTS, 1, 2), *some(_SEQUELS, 1, 2)]
    # The session opens, but the reconfig needs an ACK that a fault may keep away.
    obstacles = ["hold {a}->* --from ACK", "hold {a},4->* --from ACK", "kill {a}"]
    changes = ["reconfig 4=voter", "reconfig {a}=observer", "remove {a}", "add"]
    steps = [*some(obstacles, 1, 1), *some(changes, 1, 1), "heal --all"]
    return ["up --dynamic --observers 1", *steps, *some(_SEQUELS, 1, 1)]


def _draw_edit(rng):
    a, b = rng.sample(edits.SIDS, 2)
    keys = rng.sample(["dataDir", "clientPort", "admin.serverPort"], rng.randint(0, 3))
    timeout = rng.choice(["tickTime=200", "syncLimit=1", "initLimit=1"])
    host = rng.choice(["127.0.0.1.invalid", "0.0.0.0"])
    if rng.random() < 0.5:
        sid, edit = next(iter(edits.draw(rng.randrange(10**9)).edits.items()))
        if rng.random() < 0.3:
            return [*(partial(edit, sid=each) for each in edits.SIDS), "restart all"]
        return [partial(edit, sid=sid), f"restart {sid}"]
    return rng.choice(
        [
            [partial(copy_config, source=a, target=b, corrected=keys), f"restart {b}"],
            [partial(renumber, sid=a, server_id=7), "restart all"],
            [partial(renumber, sid=a, server_id=7, files=[a]), f"restart {a}"],
            [partial(rename_host, sid=a, member=b, host=host), f"restart {a}"],
            [partial(swap_ids, one=a, other=b), "restart all"],
            [partial(set_everywhere, line=timeout), "restart all"],
            [partial(set_everywhere, line=timeout, files=[a]), f"restart {a}"],
            [partial(set_everywhere, line="readonlymode.enabled=true"), "restart all"],
        ]
    )
