"""Records the files that servers start with, and the events that an edit makes."""

from collections.abc import Collection, Iterator, Mapping

from labctl.base.system import clock
from labctl.core.config.lab_configs import config_text
from labctl.core.config.rewrites import changed_lines
from labctl.core.config.server_config import odd_nodes, parse_config, retimed_nodes
from labctl.core.config.server_files import ServerFiles
from labctl.core.config.starts import Start, add_start, last_start, started_configs
from labctl.core.events.lab_events import ConfigEdited, ConfigsCompared
from labctl.core.events.recorder import read_events
from labctl.core.runtimes.base import Runtime
from node.config.config_keys import hide_secret

ConfigEvent = ConfigEdited | ConfigsCompared


def note_starts(
    runtime: Runtime,
    files_by_sid: Mapping[int, ServerFiles],
    running: Collection[int],
    *,
    outside_at_ms: float | None = None,
) -> list[ConfigEvent]:
    """Store the files of these starts; return the events that the recording lacks.

    `outside_at_ms` is the time of starts that labctl did not make.
    """
    events: list[ConfigEvent] = []
    for sid, files in files_by_sid.items():
        folder = runtime.node_folder(sid)
        previous = last_start(folder)
        if previous and outside_at_ms:  # nobody has sent it the lab's copy
            copy = previous.copy
        else:
            copy = config_text(folder / "zoo.cfg")
        add_start(folder, Start(outside_at_ms or clock.now_ms(), files, copy))
        if previous:
            events += edits(sid, previous.files, files)
    comparison = compare_starts(runtime, {*running, *files_by_sid})
    earlier = read_events(runtime.folder, ConfigsCompared.__name__)
    if comparison != (earlier[-1].event if earlier else ConfigsCompared(())):
        events.append(comparison)
    return events


def compare_starts(runtime: Runtime, sids: Collection[int]) -> ConfigsCompared:
    """Compare the files that these nodes last started with."""
    configs = started_configs(runtime.folder, sids)
    return ConfigsCompared(odd_nodes(configs), retimed_nodes(configs))


def edits(sid: int, old: ServerFiles, new: ServerFiles) -> Iterator[ConfigEdited]:
    """Yield an event for each of a server's files that has changed."""
    config = parse_config(new)
    server_id = sid if config is None or config.server_id is None else config.server_id
    texts = {"zoo.cfg": (old.text, new.text)}
    if old.myid.path == new.myid.path:  # else dataDir has changed
        texts["myid"] = old.myid.text, new.myid.text
    for name, (old_text, new_text) in texts.items():
        if changes := changed_lines(old_text, new_text):
            yield ConfigEdited(sid, name, tuple(map(hide_secret, changes)), server_id)
