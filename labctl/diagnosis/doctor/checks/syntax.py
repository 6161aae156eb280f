"""Checks of a configuration's syntax: encoding, spaces, and what Java refuses."""

import re
from collections.abc import Iterator, Sequence

from labctl.base.i18n.text import Text
from labctl.diagnosis.doctor.finding import FIX, JAVA_ONLY, Finding, consider, fix
from labctl.diagnosis.doctor.model import PLACEHOLDER, Server
from node.config import java_rules
from node.config.config import ConfigError, UnsupportedConfigError, read_config
from node.config.config_keys import MASK_TEXT, is_secret

_LOOKALIKE_PATTERN = re.compile("[\xa0\u3000\uff1a]")


def examine(server: Server, others: Sequence[Finding]) -> Iterator[Finding]:
    """Yield the syntax errors that other findings do not already cover."""
    config = server.config
    faulty_locations = {other.where for other in others if other.severity == FIX}
    refusals = {config.at(key): reason for key, reason in _java_refusals(server)}
    for number, line in enumerate(re.split("\r\n|[\r\n]", config.file.text), 1):
        location = config.file.at(number)
        if line.lstrip().startswith(("#", "!")):
            continue
        if character := _lookalike_in_setting(line):
            key = JAVA_ONLY if refusals.pop(location, None) else "lookalike"
            yield (fix if key == JAVA_ONLY else consider)(key, location, why=character)
        elif "=" in line and line.endswith((" ", "\t")) and location not in refusals:
            key = line.partition("=")[0].strip()
            shown_line = f"{key}={MASK_TEXT}" if is_secret(key) else line.strip()
            yield consider("trailing", location, line=shown_line)
    for location, cause in refusals.items():
        if location not in faulty_locations:
            is_server_line = cause.startswith("server.")
            repair = None if is_server_line else Text("doctor.change-value")
            yield fix(JAVA_ONLY, location, why=cause)._replace(other_repair=repair)
    if not faulty_locations:
        yield from _check_python_parser(server, java_refuses=bool(refusals))


def lookalike(line: str) -> Text | None:
    """Name the first Unicode look-alike of a space or a colon in a line of YAML."""
    if match := _LOOKALIKE_PATTERN.search(line):
        return Text(f"ex.sign.{ord(match[0]):04x}", {"column": match.end()})
    return None


def _lookalike_in_setting(line: str) -> Text | None:
    """Name it in zoo.cfg, where a space may only stand for a missing `=`."""
    match = _LOOKALIKE_PATTERN.search(line)
    if match and ("=" in line or not match[0].isspace()):
        return Text(f"doctor.sign.{ord(match[0]):04x}", {"column": match.end()})
    return lookalike(line)


def _java_refusals(server: Server) -> Iterator[java_rules.Refusal]:
    if not server.is_3_5_or_later:
        return
    config = server.config
    raw_values = {setting.key: setting.value for setting in config.settings}
    static_config = java_rules.parse_untrimmed(config.file.text)
    if config.file and server.complete and not PLACEHOLDER.search(config.file.text):
        yield from java_rules.conflicts(static_config)
    untrimmed = static_config | java_rules.parse_untrimmed(config.dynamic.text)
    settings = {key: untrimmed.get(key, value) for key, value in raw_values.items()}
    for refusal in java_rules.bad_lines(settings):
        if not PLACEHOLDER.search(settings[refusal.key]):
            yield refusal


def _check_python_parser(server: Server, *, java_refuses: bool) -> Iterator[Finding]:
    config = server.config
    if server.network or not (config.file and server.ids and server.complete):
        return
    try:
        read_config(config.file.path, config.file.text)
    except ConfigError as error:
        location, _, reason = str(error).partition(": ")
        checked_files = ("myid", config.value("dynamicConfigFile"))
        if any(name and name in str(error) for name in checked_files):
            return
        if java_refuses and not isinstance(error, UnsupportedConfigError):
            yield fix("refused", location, why=reason)
        else:
            yield consider("not-here", location, why=reason)
