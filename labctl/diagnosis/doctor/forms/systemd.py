"""Parses a systemd unit: its environment variables and the command that it runs.

Only a container image's start script turns variables like ZOO_SERVERS into a zoo.cfg.
They have no effect in a unit that runs ZooKeeper's scripts or another program.
"""

import re
import shlex
from collections.abc import Iterator
from itertools import pairwise

from labctl.diagnosis.doctor.finding import Finding, consider, fix
from labctl.diagnosis.doctor.forms.container import configure, is_zookeeper
from labctl.diagnosis.doctor.forms.environment import Variables
from labctl.diagnosis.doctor.located import Located
from labctl.diagnosis.doctor.model import Server
from node.image.dialects import DIALECTS

_IMAGE_VARIABLES = {
    name for image in DIALECTS for name in image.variables - image.others
}
_DOCKER_RUN = re.compile(
    r"(?:docker|podman|nerdctl)(?:\s+container)?\s+(?:run|create)\s"
)
_SCRIPT_PATTERN = re.compile(r"zkServer|zookeeper-server|org\.apache\.zookeeper")
_FORKING_START = re.compile(r"zkServer\.sh\s+(?:--config\s+\S+\s+)?(?:re)?start(?!-)\b")
_VARIABLE_PATTERN = re.compile(r"([A-Za-z_]\w*)=(.*)", re.DOTALL)


def read(file: Located) -> tuple[list[Server], list[Finding]]:
    """Return the containerized server that a unit runs, and any other findings."""
    variables: Variables = {}
    findings: list[Finding] = []
    unit = file.with_value({key: value for key, value in _settings(file) if value.text})
    for key, value in _settings(file):
        for word in _split_words(value.text) if key == "Environment" else ():
            if assignment := _VARIABLE_PATTERN.fullmatch(word):
                variables[assignment[1]] = value.with_value(assignment[2])
            elif variables and not findings:
                name = [*variables][-1]
                findings.append(fix("c-unit-split", value.where, name=name, word=word))
    command = unit.get("ExecStart")
    if _DOCKER_RUN.search(command.text):
        server = _container(command, variables)
        return [configure(server)] if is_zookeeper(server) else [], findings
    kind = unit.get("Type").text or "simple"
    if kind in ("simple", "exec") and _FORKING_START.search(command.text):
        findings.append(fix("c-unit-forks", command.where, kind=kind))
    if names := [name for name in variables if name in _IMAGE_VARIABLES]:
        location = variables[names[0]].where
        program = next(iter(_split_words(command.text)), "ExecStart").lstrip("-@:+!")
        params = {"names": ", ".join(names), "program": program}
        if _SCRIPT_PATTERN.search(command.text):
            findings.append(fix("c-unit-script", location, **params))
        else:
            findings.append(consider("c-unit-program", location, **params))
    return [], findings


def _settings(file: Located) -> Iterator[tuple[str, Located]]:
    """Yield keys and values; a backslash at the end continues a line."""
    pending = ""
    first = 0
    for number, line in enumerate(file.text.splitlines(), 1):
        first = first if pending else number
        pending += line.strip()
        if pending.endswith("\\"):
            pending = pending[:-1] + " "
            continue
        key, equals, value = pending.partition("=")
        if equals and not pending.startswith(("#", ";")):
            yield key.strip(), Located(value.strip(), file.path, first)
        pending = ""


def _split_words(value: str) -> list[str]:
    """Split a value as systemd does, at spaces outside quotes."""
    try:
        return shlex.split(value)
    except ValueError:  # a quote that never ends
        return value.split()


def _container(command: Located, variables: Variables) -> Server:
    """Return the container of a `docker run` command."""
    server = Server(command.path, command.where, variables=variables)
    words = _split_words(re.sub(r"(--env|--env-file|--volume)=", r"\1 ", command.text))
    for option, word in pairwise(words):
        name, _, value = word.partition("=")
        if option in ("-e", "--env"):
            if value and value.strip("${}") != name:
                variables[name] = command.with_value(value)
        elif option in ("--env-file", "-v", "--volume", "--mount"):
            server.unread.append(word)
            server.complete &= option != "--env-file" and "conf" not in word
        elif "zookeeper" in word and not word.startswith(("-", "/")):
            server.image = word
    return server
