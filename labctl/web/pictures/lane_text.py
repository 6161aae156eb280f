"""The words of a space-time diagram that all its formats share."""

from labctl.base.console.glyphs import GLYPHS
from labctl.base.i18n.text import Text, text
from labctl.web.pictures.spacetime import Layout, Mark

_CLIENT_GLYPHS = {
    "expired": "⊘",
    "closed": "✓",
    "unanswered": "?",
    "failed": "✕",
    "unrecorded": "…",
}


def lane_names(layout: Layout, lang: str) -> dict[int, str]:
    """Return the heading of each lane."""
    shared_name = text(Text("picture.clients"), lang)
    return {lane: name or shared_name for lane, name in layout.names.items()}


def mark_text(mark: Mark, lang: str) -> tuple[str, str]:
    """Return a mark's symbol and its label."""
    if mark.state in _CLIENT_GLYPHS:
        label = text(Text(f"picture.client.{mark.state}"), lang)
        return _CLIENT_GLYPHS[mark.state], label
    return GLYPHS[mark.state], mark.state
