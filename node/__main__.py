"""`python -m node zoo.cfg`: read the configuration, run one server until it ends.

Exit codes are ZooKeeper's (ExitCode): 0 normal, 1 unexpected, 2 invalid
invocation or configuration, 3 no access to the data directory, 10 disk error,
14 election port cannot be had.
"""

from node.system import collector

if __name__ == "__main__":
    collector.limit_nursery()  # before the slow imports, since it may restart us

import asyncio
import errno
import os
import socket
import sys
from collections.abc import Sequence
from contextlib import closing, suppress
from io import TextIOWrapper
from typing import NoReturn

from node.config.config import Config, ConfigError, load_config
from node.shell.addresses import describe_port_failure
from node.shell.data_folders import FolderError, locked_data_folders
from node.shell.eventlog import EventLog
from node.shell.exceptions import publish_exceptions
from node.shell.lab_variable import with_lab_settings
from node.shell.own_certificate import host_warnings
from node.shell.secure import credentials_of
from node.shell.server import Node
from node.shell.zklog import ZkLog, log_configuration, log_context
from node.storage.disk import StorageError
from node.system.loop import new_loop
from node.system.ports import bind, listen_on_free_port
from node.system.resources import raise_file_limit
from node.system.signals import on_stop_signal
from node.tls.settings import admin_tls, client_tls, metrics_tls, quorum_tls
from node.wire import limits

EXIT_CONFIG = 2
EXIT_DATA_DIR = 3


def main() -> None:
    """Run the server named by the command line."""
    if sys.argv[1:] in (["--help"], ["-h"]):
        sys.stdout.write(f"{__doc__}\nUsage: python -m node configfile\n")
        return
    if len(sys.argv) != 2:
        _exit_with_error(EXIT_CONFIG, "Usage: python -m node configfile")
    if isinstance(sys.stdout, TextIOWrapper):  # a code page may lack a path's letters
        sys.stdout.reconfigure(errors="backslashreplace")
    if "QUORUMLAB_BOOT" in os.environ:  # a lab has started us in the background
        from node.shell.breakpoints import exit_at_breakpoints

        exit_at_breakpoints()
    try:
        config = with_lab_settings(load_config(sys.argv[1]), os.environ)
        _check_own_host(config)
        config = config._replace(warnings=config.warnings + _check_key_stores(config))
        client_sockets = []
        if config.wants_free_port:
            client_sockets = _listen_on_free_port(config)
            config = config._replace(client_port=client_sockets[0].getsockname()[1])
        with locked_data_folders(config) as warnings:
            if not client_sockets and (port_error := _probe_client_port(config)):
                _exit_with_error(*describe_port_failure(config, port_error))
            raise_file_limit()
            config = config._replace(warnings=config.warnings + warnings)
            with (
                closing(open_event_log(config)) as events,
                asyncio.Runner(loop_factory=new_loop) as runner,
            ):
                code = runner.run(serve(config, events, client_sockets))
    except ConfigError as error:
        _exit_with_error(EXIT_CONFIG, str(error))
    except FolderError as error:
        _exit_with_error(EXIT_DATA_DIR, str(error))
    sys.exit(code)


def open_event_log(config: Config) -> EventLog:
    """Open the event stream that zoo.cfg names, if any."""
    return EventLog(
        config.extra.get("quorumlab.events", ""),
        config.extra.get("quorumlab.lab", ""),
        config.my_id,
        os.environ.get("QUORUMLAB_BOOT", os.urandom(4).hex()),
    )


async def serve(
    config: Config, events: EventLog, client_sockets: Sequence[socket.socket] = ()
) -> int:
    """Run one node until it is stopped; return the exit code."""
    log = ZkLog(log_context(config))
    collector.pause()
    try:
        limits.buffer_max = config.number(
            "jute.maxbuffer", limits.BUFFER_MAX, limits.BUFFER_MIN
        )
        log_configuration(config, log)
        node = Node(config, events, log)
    except ConfigError as error:
        return _print_error(EXIT_CONFIG, str(error))
    except StorageError as error:
        return _print_error(1, _corrupt_data_message(config, str(error)))
    except OSError as error:
        location = config.where("dataDir")
        message = f"{location}: dataDir: {error}"
        if isinstance(error, PermissionError):
            message += "; the user that runs the server must own these files"
        return _print_error(EXIT_DATA_DIR, message)
    collector.resume()
    on_stop_signal(node.stop)
    if events.lab:
        publish_exceptions(node.publish)
    try:
        await node.start(client_sockets)
    except OSError as error:
        return _print_error(*describe_port_failure(config, error))
    except ConfigError as error:
        return _print_error(EXIT_CONFIG, str(error))
    log.write_in_background()
    try:
        return await node.stopped
    finally:
        log.close()


def _check_own_host(config: Config) -> None:
    """Raise ConfigError if the host in our own `server.N` line does not resolve."""
    own_server = config.servers.get(config.my_id)
    if own_server is None:
        return
    try:
        socket.getaddrinfo(
            own_server.host, own_server.election_port, type=socket.SOCK_STREAM
        )
    except OSError as error:
        location = config.where(f"server.{own_server.sid}")
        raise ConfigError(
            f"{location}: unknown host {own_server.host}: {error}"
        ) from None


def _listen_on_free_port(config: Config) -> list[socket.socket]:
    """Bind a client port chosen by the system, for `clientPort=0`."""
    try:
        return listen_on_free_port(config.client_host or None)
    except OSError as error:
        location = config.where("clientPortAddress")
        raise ConfigError(f"{location}: client port: {error}") from None


def _check_key_stores(config: Config) -> tuple[str, ...]:
    """Return warnings about the key stores; ConfigError if one is unreadable."""
    for read_settings in (client_tls, admin_tls, metrics_tls):
        credentials_of(read_settings(config))
    return host_warnings(config, credentials_of(quorum_tls(config)))


def _corrupt_data_message(config: Config, error: str) -> str:
    """Return the error message for corrupt data, with the remedy."""
    folder = config.data_log_dir if error.startswith("log") else config.data_dir
    repair = "put version-2 back whole, as it was at one moment"
    if config.servers:
        repair += "; or, if the other servers have a quorum, move it away: the leader"
        repair += " sends everything"
    return f"{folder}/version-2: {error}. If it is damaged, {repair}"


def _probe_client_port(config: Config) -> OSError | None:
    """Return the bind error if the client port is already in use.

    A Java server may be running on our data directories without locking them. So the
    port is checked before recovery deletes files that look unfinished.
    """
    host = config.client_host or None
    port = config.client_port
    with suppress(OSError):  # what else is wrong is said when the port is opened
        for family, kind, _, _, address in socket.getaddrinfo(
            host, port, type=socket.SOCK_STREAM, flags=socket.AI_PASSIVE
        ):
            with socket.socket(family, kind) as probe:
                try:
                    bind(probe, address)
                except OSError as error:
                    if error.errno == errno.EADDRINUSE:
                        return error
    return None


def _print_error(code: int, message: str) -> int:
    sys.stderr.write(f"{message}\n")
    return code


def _exit_with_error(code: int, message: str) -> NoReturn:
    sys.exit(_print_error(code, message))


if __name__ == "__main__":
    main()
