"""Prints the replies that `do` and `sh` get, and says how each came about.

In a pipe, a value is printed as data: it is neither wrapped nor marked.
"""

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text
from labctl.core.clients.execute import CommandResult, follows_zab, result_text
from labctl.core.config.starts import started_configs
from labctl.core.lab.open_lab import OpenLab
from node.zxid import counter_of, epoch_of, show


def is_piped(console: Console) -> bool:
    """Return whether the text goes to a program or a file."""
    return console.shows_text and not console.out.is_terminal


def print_line(console: Console, message: Text) -> None:
    """Print a line of a session, such as a watch event; in a pipe, as data."""
    if is_piped(console):
        for line in f" {console.text(message)}".splitlines():
            console.raw(line.expandtabs())
    else:
        console.print(message)


def print_reply(lab: OpenLab, result: CommandResult, leader: int | None = None) -> None:
    """Print a reply of `do`; `leader` is the server that ordered a write, if known."""
    if is_piped(lab.console) and not result.command.writes:
        print_line(lab.console, result_text(result))
    else:
        lab.console.result(Mark.of(result.ok), result_text(result))
    _explain(lab, result, leader)


def print_shell_reply(lab: OpenLab, result: CommandResult) -> None:
    """Print a reply of `sh`, which does not explain reads."""
    if is_piped(lab.console):
        print_line(lab.console, result_text(result))
    else:
        lab.console.item(Mark.of(result.ok), result_text(result))
    if result.command.writes or result.is_expired:
        with lab.console.indented():
            _explain(lab, result, None)


def _explain(lab: OpenLab, result: CommandResult, leader: int | None) -> None:
    console, kind, params = lab.console, _kind(lab, result), _params(result)
    if result.command.kind == "children" and result.call.names:
        console.print(Text("data.how.listed", {"path": result.command.path}))
    how = kind
    if kind == "write" and leader is not None:
        how = "leader" if leader == result.node else "forwarded"
    console.print(Text(f"data.how.{how}", params | {"leader": leader}))
    if result.command.writes and result.ok:
        console.note(Text("data.zxid.write", params))
    if console.summarizes or result.is_expired:
        return
    if kind in ("read", "refused"):
        console.note(Text(f"data.zxid.{kind}", params))
    console.note(Text("data.zxid.parts", params))


def _kind(lab: OpenLab, result: CommandResult) -> str:
    """Return what can be said of a reply; "unproven" is a write without a quorum."""
    if result.is_expired:
        return "expired"
    only_listed = result.call.kind == "children"  # a `deleteall` may get no further
    if not result.command.writes or only_listed:
        return "read"
    if not result.ok:
        return "refused"
    config = started_configs(lab.folder, [result.node]).get(result.node)
    is_standalone = config is not None and config.is_standalone
    return "write" if follows_zab(lab.topology) and not is_standalone else "unproven"


def _params(result: CommandResult) -> dict[str, object]:
    zxid = result.call.zxid
    return {
        "zxid": show(zxid),
        "epoch": epoch_of(zxid),
        "counter": counter_of(zxid),
        "node": result.node,
        "ms": f"{result.took_ms:.0f}",
    }
