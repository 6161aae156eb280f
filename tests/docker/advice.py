"""Starts each kind of container, and runs the commands that a hint names."""

import re

from tests.docker.docker_run import SIDS
from tests.docs.shell import run
from tests.support.messages import pattern_of
from tools.harness.pages import ROOT

KINDS = {"rm": ["--rm"], "restart": ["--restart=always"], "fixed": []}
MIXED = dict(zip(SIDS, KINDS, strict=True))
TOKEN = "-eQUORUMLAB_TOKEN=s3"
STOP = r"(docker stop( \S+\d\b)+)"  # a container's name ends with a number


def create(ensemble, kind, *options, storage="anonymous", order=SIDS):
    for sid in order:
        own_kind = MIXED[sid] if kind == "mixed" else kind
        volume = f"{ensemble.name}-{sid}"
        mounts = {
            "named": [f"-v{volume}-data:/data", f"-v{volume}-log:/datalog"],
            "tmpfs": ["--tmpfs=/data:uid=1000", "--tmpfs=/datalog:uid=1000"],
            "anonymous": [],
        }
        all_options = [*KINDS[own_kind], *mounts[storage], *options]
        ensemble.run(sid, *all_options, is_fixed=own_kind == "fixed")


def start(ensemble, kind, *options, **choices):
    create(ensemble, kind, *options, **choices)
    ensemble.wait_serving()


def hint_of(cli, *args):
    refusal = cli.run(*args)
    assert refusal.returncode, refusal.stdout
    return refusal.stderr.partition("→ ")[2]


def follow(cli, hint, pattern, typed="", folder=ROOT):
    """Run the command that the pattern's group finds in a hint."""
    command = re.search(pattern, hint)
    assert command, hint
    without_terminal = command[1].replace(" -it ", " -i ")
    return run(["sh", "-c", without_terminal], folder, cli.environment, typed)


def follow_removal(cli, hint, key):
    """Run the commands that a message has as its parameter `removal`."""
    follow(cli, hint, pattern_of(key, removal="§").replace("§", "(.+)"))


def client(cli, line):
    """Run a command in the client that `do` advises without a published port."""
    return follow(cli, hint_of(cli, "do", "ls /"), r"(docker exec .*? zkCli\.sh)", line)
