"""The findings of `ex lint` that let an exercise pass; any other text is an error."""

from labctl.base.i18n.text import Text


class Note(Text):
    """Information for the exercise's author."""


class Doubt(Text):
    """A property of the exercise that lint could not verify."""
