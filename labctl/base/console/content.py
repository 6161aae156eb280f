"""What a console can print: a message, a literal string, or several of them."""

from typing import NamedTuple, TypeAlias

from labctl.base.console.glyphs import GLYPHS, state_label
from labctl.base.i18n.markup import Piece
from labctl.base.i18n.text import Text, pieces

# A string is shown as it is, and a list's parts are joined without spaces.
Content: TypeAlias = "Text | str | Styled | list[Content]"
Row = list[Piece]  # one line of output


class Styled(NamedTuple):
    """Content in one of the theme's roles; its parts keep roles of their own."""

    content: Content
    role: str


def state(name: str) -> Styled:
    """Return a state's symbol and name, such as `▲ LEADING`."""
    return Styled(state_label(name), name if name in GLYPHS else "")


def resolve(content: Content, lang: str, lab: str) -> Row:
    """Return the pieces of any content, in a language."""
    if isinstance(content, Text):
        return pieces(content, lang, lab)
    if isinstance(content, Styled):
        return with_role(resolve(content.content, lang, lab), content.role)
    if isinstance(content, str):
        return [Piece(content)]
    return [piece for part in content for piece in resolve(part, lang, lab)]


def with_role(row: Row, role: str) -> Row:
    """Give a role to the pieces that have none."""
    return [Piece(piece.text, piece.role or role) for piece in row]


def plain(row: Row) -> str:
    """Return a row's text."""
    return "".join(piece.text for piece in row)
