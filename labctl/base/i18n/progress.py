"""The kinds of text that a download or a build yields, besides plain steps."""

from labctl.base.i18n.text import Text


class ProgressUpdate(Text):
    """A line that the next update replaces; its parameters include `seconds`."""


class BuildDetail(Text):
    """A step of a build that only `-v` shows."""
