"""All that labctl adapts in Typer, which reads the declarations and the command line.

It differs from a stock Typer application in five ways:

- Only the invoked command is built, from its parameters and the shared ones.
- A plain `bool` has a `--no-NAME` only if it is on by default.
- Typer sees only flags, switches and text. `Param.convert` converts the values.
- A declaration with a type or setting that `Param` lacks raises TypeError.
- Typer's errors, which exist only in English, become ours.
"""

import inspect
import re
from collections.abc import Callable, Mapping, Sequence
from functools import cache, lru_cache
from pathlib import Path
from types import GenericAlias, NoneType, UnionType
from typing import Annotated, Any, Literal, NamedTuple, Union, get_args, get_origin

import typer
from typer.main import get_command
from typer.models import ArgumentInfo, ParameterInfo

from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.core.execution.params import ANY_COUNT, Param, Traits

# As in pyproject.toml. An older Typer allows versions of Click that break its options.
TYPER_MIN = "0.15.4"


def _release(version: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", version)]


if _release(typer.__version__) < _release(TYPER_MIN):
    from labctl.base.i18n.quoting import join_command  # every command loads this module
    from node.system.packages import install_command

    _COMMAND = join_command(install_command(f"typer>={TYPER_MIN}"))
    raise LabError.of("typer", ENVIRONMENT, has=typer.__version__, command=_COMMAND)

# In an annotation, Typer keeps the first flag in `default`.
_SETTINGS = {"default", "param_decls", "metavar", "hidden", "envvar", "min", "max"}
_UNSET_ARGUMENT, _UNSET_OPTION = vars(typer.Argument()), vars(typer.Option())
_UsageError: Any = typer.BadParameter.__base__  # of Click, or of Typer's copy of it


class Assignment(NamedTuple):
    """The words of a command line, assigned to parameters."""

    given: Mapping[str, Any]  # by name: a bool, one word, or a sequence of words
    extra: Sequence[str]  # the arguments that no parameter takes


class _Syntax(NamedTuple):
    """All that Typer needs to know of a parameter to assign words to it."""

    name: str
    value_count: int
    flags: tuple[str, ...]  # none for a positional argument


def params_of(function: Callable[..., Any]) -> list[Param]:
    """Return the parameters that the annotations of a function or class declare."""
    return [
        param_of(name, declared.annotation, declared.default)
        for name, declared in inspect.signature(function).parameters.items()
        if name not in ("ctx", "_ctx")
    ]


def param_of(name: str, annotation: Any, default: object) -> Param:
    """Return the parameter that `name: annotation = default` would declare."""
    extras = []
    if get_origin(annotation) is Annotated:
        annotation, *extras = get_args(annotation)
    value_type, count = _type_and_count(name, annotation)
    required = default is inspect.Parameter.empty
    info = next((item for item in extras if isinstance(item, ParameterInfo)), None)
    flags = _flags(name, info, default, is_switch=not count)
    info = info or typer.Option()
    param = Param(
        name=name,
        type=value_type,
        count=count,
        default=None if required else default,
        required=required,
        flags=[flag.partition("/")[0] for flag in flags],
        negated_flags=[flag.partition("/")[2] for flag in flags if "/" in flag],
        metavar=info.metavar or "",
        min=info.min,
        max=info.max,
        hidden=info.hidden,
        envvar=str(info.envvar or ""),
        traits=next((item for item in extras if isinstance(item, Traits)), Traits()),
    )
    _refuse_ignored_settings(param, info)
    return param


def _type_and_count(name: str, annotation: Any) -> tuple[Any, int]:
    """Return the type of one value, and how many values the parameter takes."""
    types, count = {annotation}, 1
    if get_origin(annotation) in (Union, UnionType):
        types = set(get_args(annotation)) - {NoneType}
    if types == {bool}:
        return bool, 0
    value_type = types.pop()
    if not types and get_origin(value_type) in (list, tuple):
        items = get_args(value_type)
        count = ANY_COUNT if get_origin(value_type) is list else len(items)
        types = set(items)
        value_type = types.pop()
    choices = get_args(value_type) if get_origin(value_type) is Literal else ()
    is_choice = {type(choice) for choice in choices} == {str}
    if types or not (is_choice or value_type in (str, int, float, Path)):
        raise TypeError(f"parameter {name}: labctl cannot convert to {annotation}")
    return value_type, count


def _flags(
    name: str, info: ParameterInfo | None, default: object, *, is_switch: bool
) -> list[str]:
    """Return an option's flags as Typer spells them, such as `--color/--no-color`."""
    if isinstance(info, ArgumentInfo):
        return []
    if info and isinstance(info.default, str):
        return [info.default, *(info.param_decls or ())]
    if not info and default is inspect.Parameter.empty:
        return []
    word = name.replace("_", "-")
    return [f"--{word}/--no-{word}" if is_switch and (info or default) else f"--{word}"]


def _refuse_ignored_settings(param: Param, info: ParameterInfo) -> None:
    if isinstance(param.default, ParameterInfo):
        raise TypeError(f"parameter {param.name}: put Typer's settings into Annotated")
    used = set(_SETTINGS)
    if param.type not in (int, float):
        used -= {"min", "max"}
    if param.count != 1 or not isinstance(info.envvar, str):
        used.remove("envvar")
    unset = _UNSET_ARGUMENT if isinstance(info, ArgumentInfo) else _UNSET_OPTION
    for setting, value in vars(info).items():
        if setting not in used and value != unset[setting]:
            raise TypeError(f"parameter {param.name}: labctl would ignore {setting}=")


def _syntax(param: Param) -> _Syntax:
    negations = [f" /{flag}" for flag in param.negated_flags]
    return _Syntax(param.name, param.count, (*param.flags, *negations))


@cache
def _typer_command(params: tuple[_Syntax, ...]) -> Any:
    def callback() -> None:
        """Carry the signature."""

    vars(callback)["__signature__"] = inspect.Signature(list(map(_as_text, params)))
    app = typer.Typer(add_completion=False)
    app.command(add_help_option=False)(callback)
    command = get_command(app)
    for typer_param in command.params:
        vars(typer_param)["process_value"] = _keep_text
    return command


def _as_text(param: _Syntax) -> inspect.Parameter:
    """Declare a parameter whose values are all text."""
    count = param.value_count
    types = {0: bool, 1: str, ANY_COUNT: list[str]}
    annotation = types.get(count) or GenericAlias(tuple, (str,) * count)
    info = typer.Option(None, *param.flags) if param.flags else typer.Argument(None)
    return inspect.Parameter(
        param.name,
        inspect.Parameter.KEYWORD_ONLY,
        default=info,
        annotation=annotation,
    )


def _keep_text(_ctx: object, value: object) -> object:
    """Replace `process_value`, Typer's conversion and its check for required values.

    Since 0.29 it imports pydantic, even for a parameter with a parser of its own. The
    import would add about 150 ms to every command, and the browser has no pydantic.
    """
    return value


def assign(params: Sequence[Param], args: list[str]) -> Assignment:
    """Assign the words to the parameters; LabError for an unknown or misused option."""
    try:
        return _assign(tuple(map(_syntax, params)), tuple(args))
    except _UsageError as error:
        raise _option_error(vars(error)["option_name"], params) from None


@lru_cache(maxsize=256)  # the values are placeholders, so few command lines differ
def _assign(params: tuple[_Syntax, ...], args: tuple[str, ...]) -> Assignment:
    command = _typer_command(params)
    ctx = command.make_context("labctl", list(args), allow_extra_args=True)
    given = {
        name: value
        for name, value in ctx.params.items()
        if value != ()  # Click 8.1 says that an empty list of arguments was given
        and ctx.get_parameter_source(name).name == "COMMANDLINE"
    }
    return Assignment(given, ctx.args)


def _option_error(flag: str, params: Sequence[Param]) -> LabError:
    from difflib import get_close_matches

    flags = {flag: param for param in params for flag in param.all_flags}
    if flag in flags:
        count, metavar = flags[flag].count, flags[flag].metavar
        if count > 1:
            key = "usage.needs-values"
            return LabError.of(key, USAGE, option=flag, count=count, metavar=metavar)
        key = "usage.needs-value" if count else "usage.no-value"
        return LabError.of(key, USAGE, option=flag)
    long_flags = [known for known in flags if known.startswith("--")]
    if flag.startswith("--"):
        similar = get_close_matches(flag, long_flags)
    else:  # -n may be meant for --nodes
        positive = (
            name for param in params if not param.hidden for name in param.flags
        )
        similar = [name for name in positive if name.startswith(f"-{flag}")]
    key = "usage.no-option.near" if similar else "usage.no-option"
    return LabError.of(key, USAGE, option=flag, names=tuple(similar))
