"""The root command: which verbs there are, and the options that they share.

Only the file of the verb that was typed is imported: `labctl status` must not wait
for what `labctl load` needs.  `labctl --help` needs none of them, because names and
sentences are in `panels` and in the catalogue of phrases.
"""
# ruff: noqa: FBT001, FBT002  (typer declares flags as booleans)

from collections.abc import Mapping, Sequence
from functools import cache
from importlib import import_module
from typing import Annotated

import typer
from typer.core import TyperCommand, TyperGroup

from labctl import __version__
from labctl.cli.commands import completion
from labctl.cli.commands.completion import one_of
from labctl.cli.commands.panels import EXAMPLES, Root
from labctl.cli.language import chosen_language, early
from labctl.cli.parsing import SharedOption, parameters

# Each file in commands/ and its verbs. A verb is the function of that name.
GROUPS: Mapping[str, str] = {
    "lifecycle": "up down prune start stop restart",
    "members": "add remove reconfig",
    "java": "swap compare",
    "status": "status wait logs",
    "labs": "ls config version",
    "faults": "kill pause resume partition cut hold delay heal net chaos fault",
    "node_faults": "crash wipe disk clock limit",
    "step": "step deliver go",
    "why": "why explain votes log watch",
    "recordings": "runs replay diff",
    "export": "export",
    "site": "site",
    "clients": "sh do send call tree sessions watches load check recipe",
    "diagnosis": "doctor read",
    "sim": "sim undo",
    "render": "render",
    "classroom": "ex grade play",
}
VERBS = {verb: group for group, verbs in GROUPS.items() for verb in verbs.split()}
_ROOT_ONLY = ("version", "install_completion", "show_completion")


def root(words: Sequence[str] | None = None) -> TyperGroup:
    """Return the command line with the verbs that these words need; None: with all."""
    lang = chosen_language(early(words or ()))
    if words is not None and (not words or words[0] in ("-h", "--help", "--version")):
        return _with_verbs((), lang)
    typed = tuple(verb for verb in EXAMPLES if verb in (words or ()))
    return _with_verbs(typed or tuple(EXAMPLES), lang)


@cache  # a replay runs many commands
def _with_verbs(verbs: Sequence[str], lang: str) -> TyperGroup:
    app = typer.Typer(cls=Root, callback=shared, no_args_is_help=True)
    group = typer.main.get_command(app)
    assert isinstance(group, Root)
    context = typer.Context(group, help_option_names=["-h", "--help"])
    group.params = group.get_params(context)  # these include --help
    group.params = parameters(group, SharedOption)
    for option in group.params:
        option.expose_value = False
    if not verbs:  # for the help page and TAB, the names are enough
        group.commands = {verb: TyperCommand(verb) for verb in VERBS}
        return group
    from labctl.cli.verb import build  # it imports rich

    options = [option for option in group.params if option.name not in _ROOT_ONLY]
    for verb in verbs:
        module = import_module(f"labctl.cli.commands.{VERBS[verb]}")
        group.add_command(build(verb, getattr(module, verb), options, lang))
    return group


# --- the options that all verbs share -------------------------------------------
# `labctl --lab x status` and `labctl status --lab x` mean the same; the later wins.


def _show_version(value: bool) -> None:
    if value:
        typer.echo(f"labctl {__version__}")
        raise typer.Exit


LabName = Annotated[
    str | None,
    typer.Option(
        metavar="NAME",
        help="Which lab [LABCTL_LAB; default].",
        autocompletion=completion.labs,
    ),
]
Language = Annotated[str | None, one_of("en|zh", "In which language [LABCTL_LANG].")]
Level = Annotated[
    str | None, one_of("brief|story|protocol|wire", "How much detail to show.")
]
Brief = Annotated[bool, typer.Option("--brief", help="Only starts and turning points.")]
Verbose = Annotated[
    bool, typer.Option("--verbose", "-v", help="Same as --level protocol.")
]
Yes = Annotated[
    bool, typer.Option("--yes", "-y", help="Answer every question with yes.")
]
Plain = Annotated[
    bool, typer.Option("--plain", help="No colour, no columns, one event to a line.")
]
Ascii = Annotated[bool, typer.Option("--ascii", help="ASCII glyphs only.")]
As = Annotated[
    str | None,
    typer.Option(
        "--as",
        metavar="zookeeper[-3.N]",
        help="Also show the line that Java ZooKeeper would log.",
        autocompletion=completion.fixed(
            "zookeeper", *(f"zookeeper-3.{n}" for n in (4, 5, 8, 9))
        ),
    ),
]

Version = Annotated[
    bool,
    typer.Option(
        "--version",
        help="Show the version.",
        callback=_show_version,
        is_eager=True,
    ),
]


def shared(  # noqa: PLR0913, PLR0917  (the shared options are all here, once)
    lab: LabName = None,
    lang: Language = None,
    level: Level = None,
    brief: Brief = False,
    verbose: Verbose = False,
    yes: Yes = False,
    plain: Plain = False,
    ascii: Ascii = False,  # noqa: A002  (the option's name)
    as_: As = None,
    version: Version = False,
) -> None:
    """A lab for ZooKeeper's consensus: bring servers up, break them, read why."""
