"""The process behind `labctl.Lab`: it serves each request in a separate thread.

It removes its labs when the parent program closes this process's stdin, or dies.
"""

import os
import sys
import threading
import traceback
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from io import StringIO
from multiprocessing.connection import Connection, Listener
from pathlib import Path
from tempfile import TemporaryDirectory

from labctl.api.connection import IDLE_FOLDER, KEY_BYTES
from labctl.base.console.streams import redirected
from labctl.base.errors import LabError
from labctl.base.i18n.text import CATALOG
from labctl.core.config.capabilities import HostProcesses, VirtualTime, has
from labctl.core.files.home import use_temporary_home

_BACKLOG = 128  # the threads of a test may connect at the same time


class _WorkingFolder:
    """Makes relative paths start where the calling program is, while it waits."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._request_count = 0

    @contextmanager
    def of_caller(self, folder: str) -> Iterator[None]:
        with self._lock:
            os.chdir(folder)  # the caller's threads share one, and so do ours
            self._request_count += 1
        try:
            yield
        finally:
            with self._lock:
                self._request_count -= 1
                if not self._request_count:
                    os.chdir(IDLE_FOLDER)


_working_folder = _WorkingFolder()


def _serve(listener: Listener) -> None:
    while True:
        with suppress(OSError, EOFError):  # the caller has gone
            connection = listener.accept()
            thread = threading.Thread(target=_respond, args=(connection,), daemon=True)
            try:
                thread.start()
            except RuntimeError:  # a limit on processes; the caller must not wait
                connection.close()


def _respond(connection: Connection) -> None:
    with connection, suppress(OSError, EOFError):
        folder, request = connection.recv()
        try:
            from labctl.api.hosted_lab import dispatch

            with _working_folder.of_caller(folder):
                response = dispatch(*request)
        except LabError as error:
            response = error
        except Exception:  # noqa: BLE001  (the caller should see it, whatever it is)
            response = RuntimeError(traceback.format_exc())
        connection.send(response)


def main() -> None:
    """Serve requests until the input ends."""
    owner = sys.stdin.buffer
    key = owner.read(KEY_BYTES)
    with ExitStack() as cleanup:
        listener = cleanup.enter_context(Listener(backlog=_BACKLOG, authkey=key))
        sys.stdout.write(f"{listener.address}\n")
        sys.stdout.flush()
        home = cleanup.enter_context(TemporaryDirectory(prefix="quorumlab-"))
        use_temporary_home(home)
        os.environ.pop("FORCE_COLOR", None)  # Jupyter sets it; outputs are plain text
        runtime = sys.argv[1]
        os.environ["LABCTL_RUNTIME"] = runtime if has(runtime, VirtualTime) else ""
        if has(runtime, HostProcesses) and sys.platform == "linux":
            from labctl.core.programs.keeper_start import expect_many_keepers
            from labctl.core.runtimes.fork_server import fork_nodes

            expect_many_keepers()
            cleanup.enter_context(fork_nodes())
        with suppress(LabError):  # an unsupported Typer; each request reports it
            from labctl.api.hosted_lab import remove_all
            from labctl.cli.commands import load

            load()
            cleanup.callback(remove_all)
        devnull = cleanup.enter_context(Path(os.devnull).open("w", encoding="utf-8"))
        cleanup.enter_context(redirected(StringIO(), devnull, devnull))
        len(CATALOG)  # reads all of it: the lazy catalog is not safe in threads
        threading.Thread(target=_serve, args=(listener,), daemon=True).start()
        owner.read()


if __name__ == "__main__":
    main()
