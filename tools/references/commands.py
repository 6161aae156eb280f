"""Generates the command reference from the commands' declarations."""

from labctl.execution.declaration import TOPICS, all_commands, subcommands
from labctl.execution.help import param_rows
from labctl.execution.shared_options import SHARED_PARAMS
from labctl.i18n.text import Text, text
from tools.references.markdown import table

# Nearly every command has these options, so the page's introduction describes them.
_FORMAT_OPTIONS = {"--json", "--format text|json", "-o, --format, --output text|json"}
_TAKES = {"en": "takes", "zh": "参数为"}


def reference(lang):
    """Return the page's text after its introduction."""
    blocks = [
        f"## {text(Text('help.table.shared'), lang)}",
        _options_table(SHARED_PARAMS, "", lang),
    ]
    for topic in TOPICS:
        blocks.append(f"## {text(Text(f'help.panel.{topic}'), lang)}")
        for command in all_commands().values():
            if command.topic == topic:
                blocks += _command_section(command, lang)
    return "\n" + "\n\n".join(filter(None, blocks)) + "\n"


def _command_section(command, lang):
    yield f"### {command.name}"
    yield text(Text(command.help_key), lang)
    usage = [f"`{command.example}`"]
    for syntax, meaning in param_rows(command.params, command.name, lang):
        if _lists_nodes(meaning, lang):
            usage.append(f"{_TAKES[lang]} `{syntax}`")
    yield text(Text("help.example", {"words": " · ".join(usage)}), lang)
    yield _options_table(command.params, command.name, lang)
    for member in subcommands(command.name).values():
        yield from _command_section(member, lang)


def _lists_nodes(meaning, lang):
    """Return whether this is the help of `NODES`, which the introduction gives once."""
    return meaning == text(Text("option.targets"), lang)


def _options_table(params, command, lang):
    rows = [
        (f"`{syntax}`", meaning.replace("*", r"\*"))
        for syntax, meaning in param_rows(params, command, lang)
        if syntax not in _FORMAT_OPTIONS and not _lists_nodes(meaning, lang)
    ]
    return table(("", ""), rows) if rows else ""
