"""Choose where a new lab runs: in Docker if that works, else as processes."""

import contextlib

from labctl.base.console.console import Console
from labctl.base.console.progress import print_progress
from labctl.base.errors import USAGE, LabError, PullFailed
from labctl.base.i18n.text import Text
from labctl.core.config.capabilities import Containers, DockerEngine, has
from labctl.core.config.topology import LabSpec
from labctl.core.lab.open_lab import OpenLab
from labctl.core.operations.progress import waiting
from labctl.core.runtimes.java.choice import runtime_for


def choose_runtime(spec: LabSpec, console: Console) -> str:
    """Return the requested runtime, else Docker if it works, else processes."""
    if spec.runtime and not has(spec.runtime, DockerEngine):
        return spec.runtime
    from labctl.core.runtimes.docker import engine, image

    try:
        with waiting(console, Text("docker.looking")):
            client = engine.connect()
        with contextlib.closing(client):
            chosen = image.chosen_image()
            steps = image.ready(client, chosen, is_optional=not spec.runtime)
            print_progress(steps, console)
    except LabError as error:
        if has(spec.runtime, Containers) or error.code == USAGE:
            raise
        console.warning(Text("up.processes", {"why": error.message}))
        if isinstance(error, PullFailed):
            console.print(Text("pull.later", error.message.params))
        return "process"
    return spec.runtime or "docker"


def may_use_processes(spec: LabSpec, failed: OpenLab) -> bool:
    """Return whether to fall back to processes after containers failed to start.

    There is no fallback if the user asked for containers, or if the rollback left the
    lab's folder, which `down` needs to find what remains.
    """
    runtime = spec.runtime or runtime_for(spec.impl or ())
    rolled_back = not (failed.folder / "lab.json").exists()
    return failed.topology.runtime == "docker" and not runtime and rolled_back
