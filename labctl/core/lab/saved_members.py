"""Reads the members from a server's dynamic file, if the server cannot be asked."""

from contextlib import suppress

from labctl.base.errors import LabError
from labctl.core.config.server_config import parse_config
from labctl.core.config.starts import may_reconfigure
from labctl.core.events.lab_events import MembersFound
from labctl.core.events.quorum import Proposal
from labctl.core.runtimes.base import Runtime
from node.config.dynamic_files import DYNAMIC_FILE_KEY, version_of
from node.zxid import counter_of


def saved_members(runtime: Runtime, sid: int) -> Proposal:
    """Return the voters in the dynamic file that a server has written, if it has."""
    with suppress(LabError, OSError):
        files = runtime.server_files(sid)
        if config := parse_config(files):
            version = version_of(files.settings.get(DYNAMIC_FILE_KEY, ""))
            return Proposal(version, config.quorum.voters)
    return Proposal()


def record_java_members(runtime: Runtime) -> None:
    """Record the result of a reconfig that only Java servers may have seen."""
    topology, folder = runtime.topology, runtime.folder
    if not (topology.java and may_reconfigure(topology, folder)):
        return
    from labctl.core.events.recorder import Recorder, read_events  # it loads all events

    found = MembersFound(*max(saved_members(runtime, sid) for sid in topology.java))
    known = [record.event for record in read_events(folder, MembersFound.__name__)]
    if counter_of(found.version) and found not in known:
        with suppress(OSError):  # a full disk must not keep `status` from answering
            Recorder(topology.lab, folder).record(found)
