"""An output stream that survives the end of its reader."""

from collections.abc import Callable
from io import TextIOBase
from typing import TextIO

from labctl.base.errors import PIPE_ERRNOS, STDOUT


class Pipe(TextIOBase):
    """An output stream that discards writes once its reader has closed it."""

    def __init__(self, stream: TextIO) -> None:
        self.stream = stream
        self.broken = False
        self.lines_written = 0

    @property
    def encoding(self) -> str:  # type: ignore[override]  # read-only here
        """The encoding of the wrapped stream."""
        return self.stream.encoding or "ascii"

    def write(self, text: str) -> int:
        """Write text; discard it if the reader has closed the pipe."""
        self.lines_written += text.count("\n")
        self._ignoring_epipe(self.stream.write, text)
        return len(text)

    def write_utf8(self, text: str) -> None:
        """Write text as UTF-8 where possible, except to a terminal."""
        buffer = getattr(self.stream, "buffer", None)
        if buffer is None or self.isatty():
            self.write(text)
        else:
            self.flush()
            self._ignoring_epipe(buffer.write, text.encode("utf-8", "surrogateescape"))
            self._ignoring_epipe(buffer.flush)

    def flush(self) -> None:
        """Flush the stream, ignoring a closed pipe."""
        if not self.stream.closed:  # a pipe that is finalized may outlive its stream
            self._ignoring_epipe(self.stream.flush)

    def _ignoring_epipe(self, operation: Callable[..., object], *args: object) -> None:
        try:
            if not self.broken:
                operation(*args)
        except OSError as error:
            self.broken = True
            if error.errno not in PIPE_ERRNOS:
                error.filename = STDOUT
                raise

    def isatty(self) -> bool:
        """Whether the wrapped stream is a terminal."""
        return self.stream.isatty()

    def fileno(self) -> int:
        """Return the file descriptor of the wrapped stream."""
        return self.stream.fileno()
