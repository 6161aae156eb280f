"""The options that all verbs share: declared once, on the root.

`root` hands them to every verb as well, so `labctl --lab x status` and
`labctl status --lab x` mean the same; what stands behind the verb wins.
"""

import copy
from typing import Annotated, Any

import typer
from typer.core import TyperGroup, TyperOption

from labctl import __version__
from labctl.cli.commands import completion
from labctl.cli.parsing import hide_numbers, parameters
from labctl.lab.home import home

SHARED = ("lab", "lang", "level", "brief", "verbose", "yes", "plain", "ascii", "as_")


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
Language = Annotated[
    str | None,
    typer.Option(
        metavar="en|zh",
        help="In which language [LABCTL_LANG].",
        autocompletion=completion.fixed("en", "zh"),
    ),
]
Level = Annotated[
    str | None,
    typer.Option(
        metavar="brief|story|protocol|wire",
        help="How much detail to show.",
        autocompletion=completion.fixed("brief", "story", "protocol", "wire"),
    ),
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
    context: typer.Context,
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
    del version  # its callback has shown it
    values = (lab, lang, level, brief, verbose, yes, plain, ascii, as_)
    for name, value in zip(SHARED, values, strict=True):
        _keep(context, name, value)


def share(app: typer.Typer) -> TyperGroup:
    """Return the app's command with the root's options on every verb too."""
    group = typer.main.get_command(app)
    assert isinstance(group, TyperGroup)
    group.params = group.get_params(typer.Context(group, **group.context_settings))
    group.params = parameters(group)
    options = [o for o in group.params if isinstance(o, TyperOption)]
    for verb in group.commands.values():
        below = verb.commands.values() if isinstance(verb, TyperGroup) else ()
        for command in (verb, *below):
            command.params = parameters(command)
            command.params += [_for_verb(o) for o in options if o.name in SHARED]
            command.params += [o for o in options if o.name == "help"]
            _let_numbers_be_words(command)
        _hand_in_the_clock(verb)
    return group


def _hand_in_the_clock(command: Any) -> None:
    """Let the verb run in virtual time if its lab is simulated."""
    invoke = command.invoke

    def invoke_in_time(context: typer.Context) -> Any:
        from labctl.cli.session import asked_lab  # help pages need none of these
        from labctl.lab.script import simulated

        lab = asked_lab(context.ensure_object(dict)) or "default"
        if not (context.obj.get("replay") or simulated(home() / "labs" / lab)):
            return invoke(context)
        from labctl.cli.simulated import in_its_time

        return in_its_time(context, lambda: invoke(context))

    command.invoke = invoke_in_time


def _let_numbers_be_words(command: Any) -> None:
    """Take `-2h` and `-1` as they are typed: no option of ours begins with a digit.

    A blank before them hides them from the parser, which would read -2 and -h.
    """
    parse = command.parse_args

    def parse_args(context: Any, args: list[str]) -> list[str]:
        rest: list[str] = parse(context, hide_numbers(args))
        return rest

    command.parse_args = parse_args


def _for_verb(option: TyperOption) -> TyperOption:
    """A copy of a root option that keeps its value for the session."""
    name = option.name or ""

    def remember(context: typer.Context, _option: object, value: object) -> object:
        _keep(context, name, value)
        return value

    mine = copy.copy(option)
    mine.expose_value = False
    mine.callback = remember  # type: ignore[assignment]  # it passes typer.Context
    return mine


def _keep(context: typer.Context, name: str, value: object) -> None:
    options: dict[str, object] = context.ensure_object(dict)
    if value not in (None, False):
        options[name] = value
