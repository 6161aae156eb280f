"""The files of a start that a command is about to make, and their recording."""

from collections.abc import Mapping

from labctl.base.system import clock
from labctl.core.config.capabilities import LocalServers, Provisioning, has
from labctl.core.config.lab_configs import config_text
from labctl.core.config.server_files import ServerFiles
from labctl.core.events.lab_events import ConfigEdited
from labctl.core.events.recorder import Recorder
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.start_record import ConfigEvent, compare_starts, note_starts
from labctl.core.runtimes.base import Runtime


def next_files(runtime: Runtime, sid: int, present: ServerFiles) -> ServerFiles:
    """Return the files of a node's next start, given those that it has now."""
    if has(runtime.name, LocalServers) or not has(runtime.name, Provisioning):
        return present
    files = present._replace(myid=present.myid._replace(text=f"{sid}\n"))
    if present.source is None:
        return files
    config = present.configs[0]._replace(text=config_text(present.source))
    return files._replace(configs=(config,))


def record_starts(
    monitor: EventMonitor, files_by_sid: Mapping[int, ServerFiles], command_id: str
) -> list[ConfigEdited]:
    """Record that a command starts these nodes; return the edits of their files."""
    runtime, now_ms = monitor.runtime, clock.now_ms()
    running = {peer.sid for peer in monitor.cluster.peers.values() if peer.up}
    # A random nonce or a new timestamp would change the run of a simulated lab.
    recorder = Recorder(runtime.topology.lab, runtime.folder, f"{int(now_ms):x}")
    events = note_starts(runtime, files_by_sid, running)
    for event in events:
        recorder.record(event, command_id, at_ms=now_ms)
    edited = [event for event in events if isinstance(event, ConfigEdited)]
    comparison = compare_starts(runtime, {*running, *files_by_sid})
    # The recording may have this comparison already, but the monitor has not.
    news: list[ConfigEvent] = [*edited, comparison]
    for event in news:
        monitor.apply(recorder.dated(event, now_ms))
    return edited
