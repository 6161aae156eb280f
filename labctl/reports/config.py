"""`labctl config N`: a node's files with a comment on every line, or one key."""

from collections.abc import Iterator
from pathlib import Path

from rich.cells import cell_len

from labctl.config.selectors import unknown_id_error
from labctl.config.topology import traits
from labctl.console.wrap import fold
from labctl.errors import NO_MATCH, LabError
from labctl.i18n.text import Text
from labctl.lab.open_lab import OpenLab
from node.config_keys import find_key, hide_secret, nearest_key

_COMMENT_COLUMN = 44
_COMMENT_CELLS_MIN = 24  # with less room, a comment goes above its line


def explain_key(name: str) -> Iterator[Text]:
    """Yield a zoo.cfg key's meaning, its default, and how our server treats it."""
    key = find_key(name)
    if key is None:
        suggestion = nearest_key(name)
        hint = "key.near" if suggestion else "key.unknown.hint"
        raise LabError.of("key.unknown", NO_MATCH, hint, key=name, near=suggestion)
    yield Text(f"set.{key.name}")
    yield Text("key.default" if key.default else "key.none", {"value": key.default})
    yield Text(f"key.{key.fate}")


def explain(lab: OpenLab, sid: int, *, comments: bool) -> Iterator[str]:
    """Yield the lines of zoo.cfg and myid, as the node was started with them.

    With `comments`, passwords are hidden; without, the file is shown unchanged.
    """
    if sid not in lab.topology.sids:
        raise unknown_id_error(sid, lab.topology.sids)
    path = lab.folder / f"n{sid}" / "zoo.cfg"
    yield f"# {path}"
    for line in path.read_text(encoding="utf-8").splitlines():
        yield _annotate_line(lab, hide_secret(line)) if comments else line
    yield ""
    if traits(lab.topology.runtime).local:
        yield f"# {Path(lab.topology.node(sid).data_dir) / 'myid'}"
    else:
        yield f"# {lab.runtime.prefix}-{sid}:/data/myid"
    yield _with_comment(lab, str(sid), Text("set.myid")) if comments else str(sid)


def _annotate_line(lab: OpenLab, line: str) -> str:
    key = line.partition("=")[0].strip()
    info = find_key(key) if key and not key.startswith("#") else None
    return line if info is None else _with_comment(lab, line, Text(f"set.{info.name}"))


def _with_comment(lab: OpenLab, line: str, note: Text) -> str:
    """Return the line with its comment, which a terminal shows in a column."""
    out = lab.console.out
    comment = lab.console.text(note)
    gap = " " * max(2, _COMMENT_COLUMN - cell_len(line))
    if not out.is_terminal or cell_len(line + gap + comment) + 2 <= out.width:
        return f"{line}{gap}# {comment}"
    room = out.width - _COMMENT_COLUMN - 2
    if room < _COMMENT_CELLS_MIN:
        lines_above = "".join(f"# {piece}\n" for piece in fold(comment, out.width - 2))
        return f"\n{lines_above}{line}"
    pieces = fold(comment, room)
    inline_text = pieces.pop(0) if cell_len(line) < _COMMENT_COLUMN else ""
    later_lines = "".join(f"\n{'':{_COMMENT_COLUMN}}# {piece}" for piece in pieces)
    return (f"{line}{gap}# {inline_text}" if inline_text else line) + later_lines
