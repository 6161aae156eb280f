"""Arranges rows in columns. Nothing here prints, or knows a language or a colour."""

from collections.abc import Iterator, Mapping, Sequence

from labctl.base.console.content import Row, plain
from labctl.base.console.wrap import cell_len, wrap
from labctl.base.i18n.markup import Piece

Column = list[Row]  # the heading, then one cell for each row

GAP = 2  # between columns
_TEXT_CELLS_MIN = 24  # a narrower column is hard to read
_SHORTENED_CELLS_MIN = 14


def cells(row: Row) -> int:
    """Return the width of a row on the screen."""
    return cell_len(plain(row))


def spaces(count: int) -> Row:
    """Return a row of so many spaces."""
    return [Piece(" " * count)]


def pad(row: Row, width: int, gap: int = GAP) -> Row:
    """Fill a row with spaces up to a width, and with at least `gap` of them."""
    return row + spaces(max(gap, width - cells(row)))


def hang(head: Row, body: Row, width: float) -> list[Row]:
    """Put the body after the head, wrapped under its own start."""
    indent = cells(head)
    first, *rest = wrap(body, width - indent)
    return [head + first, *(spaces(indent) + row for row in rest)]


def beside(head: Row, left: Row, right: Row, column: int, width: float) -> list[Row]:
    """Put `right` in a column after `left`, or below it if there is no room."""
    if not plain(right):
        return hang(head, left, width)
    before = head + pad(left, column)
    room = width - cells(before)
    is_aligned = cells(left) + GAP <= column
    if cells(right) <= room or (is_aligned and room >= _TEXT_CELLS_MIN):
        return hang(before, right, width)
    return hang(head, left, width) + hang(spaces(cells(head) + GAP), right, width)


def table(
    columns: Mapping[str, Column],
    width: float,
    optional: Sequence[str],
    shortened: str,
    ellipsis: str,
) -> Iterator[Row]:
    """Yield the lines of a table; see `Console.table` for how it is made to fit."""
    columns = dict(columns)
    for name in optional:
        if _width([*columns.values()]) > width:
            columns.pop(name, None)
    excess = _width([*columns.values()]) - width
    if excess > 0 and shortened in columns:
        room = _width([columns[shortened]]) - int(excess)
        position = [*columns].index(shortened)
        if position > 1 and -GAP <= room < _SHORTENED_CELLS_MIN:  # the keys stay apart
            joined = [*columns][position - 1]
            room += _width([columns[joined]]) + GAP
            pairs = zip(columns[joined], columns.pop(shortened), strict=True)
            columns[joined] = [_join(*pair, room, ellipsis) for pair in pairs]
        else:
            room = max(room, _SHORTENED_CELLS_MIN)
            columns[shortened] = [
                shorten(c, room, ellipsis) for c in columns[shortened]
            ]
    keys, *others = columns.values()
    group = [keys]
    for column in others:
        needed = min(_width([column]), _TEXT_CELLS_MIN)  # the last one can wrap
        if len(group) > 1 and _width(group) + GAP + needed > width:
            yield from _table_lines(group, width)
            group = [keys]
        group.append(column)
    yield from _table_lines(group, width)


def _join(first: Row, second: Row, room: int, ellipsis: str) -> Row:
    """Return a cell with as much of the next one as fits."""
    room -= cells(first) + 1
    if room <= len(ellipsis):
        return first
    return first + spaces(1) + shorten(second, room, ellipsis)


def _table_lines(columns: Sequence[Column], width: float) -> Iterator[Row]:
    widths = [_width([column]) + GAP for column in columns]
    for *first, last in zip(*columns, strict=True):
        head = [piece for cell in map(pad, first, widths) for piece in cell]
        yield from hang(head, last, width)


def _width(columns: Sequence[Column]) -> int:
    return sum(max(map(cells, column)) + GAP for column in columns) - GAP


def shorten(cell: Row, room: int, ellipsis: str) -> Row:
    """Cut a row that is wider than `room`."""
    from rich.cells import set_cell_size

    if cells(cell) <= room:
        return cell
    return [Piece(set_cell_size(plain(cell), room - len(ellipsis)) + ellipsis)]
