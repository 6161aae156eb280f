"""`up --election` and `--replication`: which nodes run a student's file for that part.

nN/PART      the stored file's reference, which the server gets in a variable
nN/PART.py   its text, which a real server reads beside its zoo.cfg
"""

import re
from collections.abc import Iterator
from pathlib import Path

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import write_atomically
from labctl.base.usercode import election, replication
from labctl.base.usercode.source import CodeError, Source, read_source
from labctl.core.config.code_store import store_source, stored_source
from labctl.core.config.custom_settings import custom_settings
from labctl.core.config.selectors import SelectableNode, select
from labctl.core.config.topology import Topology
from node.usercode.parts import ELECTION, REPLICATION

_OPTION_PATTERN = re.compile(r"(?:([n\d,-]+|all)=)?(.*)", re.DOTALL)
_UNSUPPORTED_SETTINGS = ("group.", "weight.", "oraclePath")
_FORM_CHECKS = {ELECTION: election.method_lines, REPLICATION: replication.method_lines}


def with_code(topology: Topology, part: str, option: str, folder: Path) -> Topology:
    """Apply `--PART [NODES=]FILE`; LabError if this lab cannot run the file."""
    keys = custom_settings(topology, folder)
    is_weighted = any(key.startswith(_UNSUPPORTED_SETTINGS) for key in keys)
    if topology.observers or topology.dynamic or is_weighted:
        raise LabError.of("election.plain-voters", USAGE, part=part)
    selector, path = split_option(option)
    _read_code(part, path)
    known = [SelectableNode(n.sid, n.voter, up=False, state="") for n in topology.nodes]
    sids = select([selector], known)
    nodes = (
        node.with_code(part, str(path.resolve()) if node.sid in sids else "")
        for node in topology.nodes
    )
    return topology._replace(nodes=tuple(nodes))


def split_option(option: str) -> tuple[str, Path]:
    """Return the nodes and the file of `[NODES=]FILE`."""
    form = _OPTION_PATTERN.fullmatch(option)
    assert form is not None
    return form[1] or "all", Path(form[2]).expanduser()


def update_copies(topology: Topology, part: str, folder: Path) -> Iterator[Text]:
    """Give the nodes' next starts the file as it is now; yield what has changed."""
    virtual_clock = clock.current_virtual()
    if virtual_clock and virtual_clock.is_replay:
        return  # the script has the references of that time
    names = [
        f"n{node.sid}/{part}" for node in topology.nodes if part in node.code_paths
    ]
    path = Path(topology.code_paths[part])
    first_copy = folder / names[0]
    previous = first_copy.read_text("utf-8") if first_copy.exists() else ""
    if previous and not path.exists():
        source = stored_source(previous)
        yield Text("election.gone", {"path": path})
    else:
        source = _read_code(part, path)
    source = source._replace(filename=topology.code_file(part) or path.name)
    reference = store_source(source)
    if previous and previous.partition("/")[0] != reference.partition("/")[0]:
        yield Text("election.edited", {"file": source.filename})
    for name in names:
        (folder / name).parent.mkdir(exist_ok=True)
        write_atomically(folder / name, reference.encode())
        if virtual_clock:
            virtual_clock.files[name] = reference
        else:
            write_atomically(folder / f"{name}.py", source.text.encode())


def _read_code(part: str, path: Path) -> Source:
    source = read_source(path, f"server-{part}")
    try:
        _FORM_CHECKS[part](source)
    except CodeError as error:
        raise error.as_lab_error(source.filename) from None
    return source
