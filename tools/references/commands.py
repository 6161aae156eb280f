"""Generates the command reference from the commands' declarations."""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator

from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import Text, pieces, text
from labctl.core.execution.declaration import TOPICS, Command, all_commands, subcommands
from labctl.core.execution.help import help_key, param_rows
from labctl.core.execution.shared_options import SHARED_PARAMS
from tools.references.markdown import table

# Nearly every command has these options, so the page's introduction describes them.
_FORMAT_OPTIONS = {"--json", "--format text|json", "-o, --format, --output text|json"}
_COMMON_MIN = 3  # a row that this many commands have is explained only once
_COMMON_TITLE = {"en": "Options for several commands", "zh": "多个命令共有的选项"}
_EXAMPLE = {"en": "example", "zh": "示例"}
_TAKES = {"en": "takes", "zh": "接受"}

Row = tuple[str, str]  # an option's syntax and meaning


def reference(lang: str) -> str:
    """Return the page's text after its introduction."""
    commands_by_topic = {topic: list(_commands(topic)) for topic in TOPICS}
    uses: Counter[Row] = Counter()
    for commands in commands_by_topic.values():
        uses.update(row for command in commands for row in _rows(command, lang))
    common = sorted(row for row, count in uses.items() if count >= _COMMON_MIN)
    blocks = [
        f"## {text(Text('help.table.shared'), lang)}",
        _options_table(param_rows(SHARED_PARAMS, "", lang)),
        f"## {_COMMON_TITLE[lang]}",
        _options_table(common),
    ]
    for topic, commands in commands_by_topic.items():
        blocks.append(f"## {text(Text(f'help.panel.{topic}'), lang)}")
        for command in commands:
            blocks += _command_section(command, common, lang)
    return "\n" + "\n\n".join(filter(None, blocks)) + "\n"


def _commands(topic: str) -> Iterator[Command]:
    for command in all_commands().values():
        if command.topic == topic:
            yield command
            yield from subcommands(command.name).values()


def _rows(command: Command, lang: str) -> list[Row]:
    rows = []
    for param in command.params:
        for syntax, meaning in param_rows([param], command.name, lang):
            marked = _with_code_spans(meaning, help_key(param, command.name), lang)
            rows.append((syntax, marked))
    return [row for row in rows if row[0] not in _FORMAT_OPTIONS]


def _with_code_spans(words: str, key: str, lang: str) -> str:
    """Put the commands that a message marks back into backticks."""
    for piece in pieces(Text(key), lang):
        if piece.role == COMMAND:
            words = words.replace(piece.text, f"`{piece.text}`")
    return words


def _command_section(
    command: Command, common: Collection[Row], lang: str
) -> Iterator[str]:
    yield f"### {command.name}"
    yield text(Text(command.help_key), lang)
    rows = _rows(command, lang)
    usage = []
    if command.example != f"labctl {command.name}":
        usage.append(f"{_EXAMPLE[lang]} `{command.example}`")
    if names := [f"`{row[0]}`" for row in rows if row in common]:
        usage.append(f"{_TAKES[lang]} {' '.join(names)}")
    yield " · ".join(usage)
    yield _options_table(row for row in rows if row not in common)


def _options_table(rows: Iterable[Row]) -> str:
    cells = [(f"`{syntax}`", meaning.replace("*", r"\*")) for syntax, meaning in rows]
    return table(("", ""), cells) if cells else ""
