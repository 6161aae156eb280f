"""Works out which files a server runs with, if an earlier release has started it.

Releases up to 0.5.0 did not record that. Without a record of the others, the first
server to restart would set the rules for the whole ensemble.
"""

from collections.abc import Iterable
from contextlib import suppress

from labctl.config.capabilities import HostProcesses, has
from labctl.config.config_files import zoo_cfg
from labctl.config.lab_configs import config_text
from labctl.config.starts import Start, add_start, last_start
from labctl.errors import LabError
from labctl.runtimes.base import Runtime


def add_missing_starts(runtime: Runtime, running: Iterable[int]) -> None:
    """Record a start for each of these running servers that has none."""
    for sid in running:
        folder = runtime.node_folder(sid)
        if last_start(folder) is None:
            with suppress(LabError, OSError):  # the lab then knows no more than before
                add_start(folder, _likely_start(runtime, sid))


def generated_config(runtime: Runtime, sid: int) -> str:
    """Return a node's zoo.cfg as `up` generates it."""
    return zoo_cfg(runtime.topology, runtime.topology.node(sid), runtime.folder)


def _likely_start(runtime: Runtime, sid: int) -> Start:
    """Take the present files, or the generated zoo.cfg if that was edited since."""
    files = runtime.server_files(sid)
    copy = config_text(runtime.node_folder(sid) / "zoo.cfg")
    if _has_unread_edit(runtime, sid):
        copy = generated_config(runtime, sid)
        files = files._replace(configs=(files.configs[0]._replace(text=copy),))
    elif files.source and copy != files.configs[0].text:  # one of the two was edited
        copy = generated_config(runtime, sid)
    return Start(0.0, files, copy)


def _has_unread_edit(runtime: Runtime, sid: int) -> bool:
    """Return whether a process's generated zoo.cfg was written after its start."""
    topology, folder = runtime.topology, runtime.node_folder(sid)
    if not has(topology.runtime, HostProcesses) or topology.files or topology.dynamic:
        return False
    return (folder / "zoo.cfg").stat().st_mtime > (folder / "run.json").stat().st_mtime
