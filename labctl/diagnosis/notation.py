"""Rewrites configuration advice in the syntax of the user's config format.

Fixes are written for zoo.cfg, as `syncLimit=5`.  Someone who has no such file needs
`ZOO_SYNC_LIMIT=5`, or `syncLimit: 5` in a chart's values.
"""

import re
from collections.abc import Mapping
from typing import NamedTuple

from labctl.base.i18n.text import Text
from node.config.config_keys import find_key
from node.image.dialects import (
    BITNAMI,
    CFG_VARIABLE_PREFIX,
    CONFLUENT,
    EXTRA,
    OFFICIAL,
    Dialect,
)

_SETTING = re.compile(r"(?<![\w.-])([\w.]+)=((?:[\w./:*…-]|[,;](?=\w))+)", re.ASCII)


def settings_in(advice: str) -> list[str]:
    """Return the settings of zoo.cfg that a sentence recommends."""
    return [match[0] for match in _SETTING.finditer(advice) if find_key(match[1])]


class Notation(NamedTuple):
    """The syntax for settings in one config format; by default, zoo.cfg's."""

    dialect: Dialect | None = None
    values: Mapping[str, str] = {}  # key of zoo.cfg → key of a chart's values
    place: Text | None = None  # where they go, if that needs saying

    def rewrite(self, advice: str) -> str:
        """Return the advice with each `key=value` in this notation."""
        return _SETTING.sub(lambda match: self._format(match[1], match[2]), advice)

    def _format(self, key: str, value: str) -> str:
        dialect = self.dialect
        if key in self.values:
            return f"{self.values[key]}: {value}"
        if dialect is None or find_key(key) is None:
            return f"{key}={value}"
        if key.startswith("server."):
            return f"{key}={value}" if dialect is OFFICIAL else value.partition(";")[0]
        if key == "clientPort" and dialect is not OFFICIAL:
            return f"{dialect.client_port}={value}"
        variable = {own: name for name, own in dialect.keys.items()}.get(key)
        # Not every release of Confluent's image has a variable for the whitelist.
        if dialect is CONFLUENT and (not variable or key.startswith("4lw")):
            return f'KAFKA_OPTS="… -Dzookeeper.{key}={value}"'
        if variable:
            return f"{variable}={value}"
        if dialect is BITNAMI:
            return f"{CFG_VARIABLE_PREFIX}{key.replace('.', '_')}={value}"
        return f'{EXTRA}="… {key}={value}"'
