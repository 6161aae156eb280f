"""Has a release make a simulated lab, and report that lab's znodes and status."""

import json
import shlex
from functools import partial

from tests.labctl.core.forecasts.steps import copy_config, draw
from tests.released.trees import OldCli
from tests.support.config_edits import move_quorum_port

REPORT = "report.json"
WRITE = "do 'create /late 1'"
OWN_KEYS = ("dataDir", "clientPort", "admin.serverPort")
# Labs whose commands run differently today, by release and name.
DIFFERING = {
    "7d925a5f": {"rolling": ["up", "kill 3", "restart all --rolling", WRITE]},
    "2b6a516e": {
        "slow-disk": [
            "up",
            "disk 1 --fsync-delay 8s",
            "do --node 2 'create /late 1'",
            "heal --all",
            "pause 1",
        ],
    },
    "0238ed93": {
        "failed-start": [
            "up --nodes 5",
            "kill 1,2",
            partial(move_quorum_port, sid=1, member=3),
            "start 1,2",
            WRITE,
        ],
    },
    "61361131": {
        # Today n3's start is refused, so a replay has no quorum for the write.
        "refused-start": [
            "up",
            "kill 1,3",
            partial(copy_config, source=1, target=3, corrected=OWN_KEYS),
            "start 3",
            WRITE,
        ],
        "promotion": [
            "up --dynamic --observers 1",
            "hold 1->* --from ACK",
            "reconfig 4=voter",
            "heal --all",
            WRITE,
        ],
    },
}


def random_steps(seed):
    """Return a learner's edits and faults, with a write after every command."""
    steps = []
    for number, step in enumerate(draw(seed)):
        steps.append(step)
        if not callable(step):
            steps.append(f"do 'create /z{number} {seed}'")
    return steps


def make_lab(commit, home, steps):
    """Run the steps with that release; a step is a line, or edits the lab's folder."""
    old = OldCli(commit, home)
    old.environment = {**old.environment, "LABCTL_RUNTIME": "sim"}
    for step in steps:
        if callable(step):
            step(home / "labs/default")
        else:
            old.run(*shlex.split(step))
    report = report_of(lambda line: old.run(*line.split()).stdout)
    (home / REPORT).write_text(json.dumps(report))


def report_of(output_of):
    """Return a lab's status, and the user's znodes on each server that answers."""
    status = json.loads(output_of("status -o json"))
    trees = {}
    for node in status["nodes"]:
        if node["state"] in ("DOWN", "PAUSED"):
            continue
        if output := output_of(f"tree --node {node['id']} -o json"):
            znodes = json.loads(output)["znodes"].items()
            trees[str(node["id"])] = {
                path: z
                for path, z in znodes
                if z["data"] and not path.startswith("/zookeeper")
            }
    return {"status": status, "trees": trees}
