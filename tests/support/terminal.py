"""An output stream that passes for a terminal."""

import io


class FakeTerminal(io.StringIO):
    encoding = "utf-8"

    def isatty(self):
        return True

    def overwritten(self):
        """Return the lines that were shown for a while; an erased line is empty."""
        *frames, _ = self.getvalue().split("\r")
        return [frame.rpartition("\n")[2].strip() for frame in frames if frame]
