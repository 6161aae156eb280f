"""Lets a response be read from Windows' named pipe after `Connection: close`.

`http.client` closes such a connection before it reads the body. A socket then stays
open for its reader, but the SDK's imitation of one does not.
"""

from docker.transport import npipeconn
from docker.transport.npipesocket import NpipeSocket


class _Pipe(NpipeSocket):
    def close(self) -> None:
        """Do nothing: pywin32 closes the handle when its last reader drops it."""

    def shutdown(self, _how: int) -> None:
        super().close()


def keep_open_for_readers() -> None:
    """Make the SDK's new connections use such a pipe."""
    vars(npipeconn)["NpipeSocket"] = _Pipe
