"""Describes how a student's code has failed, in a check or in a server."""

from labctl.base.i18n.text import Text, text_or_literal

_MISSING_MODULE = ("ModuleNotFoundError:", "ImportError: attempted relative import")


def describe_failure(kind: str, call: str, detail: str) -> Text:
    """Return the text for the fields of a CodeFailure."""
    if kind == "raised" and detail.startswith(_MISSING_MODULE):
        return Text("code.one-file", {"detail": detail})
    return text_or_literal(f"code.{kind}", detail, {"call": call, "detail": detail})
