"""The container's entry point, `python -m node.image`, which then execs the node.

    node.image                    write zoo.cfg and myid, then exec the node
    node.image health [alive]     exit 0 if the node is in a quorum (or merely alive)
    node.image health auto        check `alive` in Docker Swarm, a quorum elsewhere
    node.image COMMAND …          exec this command, as the official image would

A mounted zoo.cfg overrides all variables.  A generated one is rewritten at each start,
but keeps any member list that a reconfig set.  It is stored beside the data if those
members must outlive the container, or if the root file system is read-only.
"""

import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from socket import gethostname

from node.config.properties import decode_settings, parse_properties
from node.image.dialects import BITNAMI, dialect_of
from node.image.health import ALIVE, SERVING, health, in_swarm
from node.image.kept import with_saved_members
from node.image.members import ImageError
from node.image.restarts import renew_lab_variables
from node.image.variables import (
    GeneratedConfig,
    config_paths,
    lab_variable_warnings,
    read,
    server_folder,
)
from node.shell.files import Files
from node.shell.lab_variable import lab_of

EXIT_CONFIG = 2  # as ZooKeeper: invalid invocation or configuration
UID = GID = 1000  # as in the official image
GENERATED_MARKER = (
    "# made of this container's variables; a zoo.cfg that is mounted wins\n"
)
REGENERATION_NOTICE = (
    "# Each start writes it anew: to keep what you change, delete these two lines.\n"
)


def main() -> None:
    """Exec the node, or run the health check."""
    args = sys.argv[1:]
    if args[:1] == ["health"]:
        _report_health(args[1:])
    try:
        if args and args != ["zkServer.sh", "start-foreground"]:
            _exec(args)
        enter_server_folder()
        environment = resolve_file_variables(os.environ)
        _drop_root(environment)
        config = prepare(environment, gethostname())
    except (ImageError, OSError) as error:
        sys.stderr.write(f"quorumlab: {error}\n")
        sys.exit(EXIT_CONFIG)
    renew_lab_variables(os.environ)
    _exec([sys.executable, "-m", "node", str(config)])


def enter_server_folder() -> None:
    """Change to the folder from which the server resolves relative paths."""
    os.chdir(server_folder(str(Path.cwd())))


def _report_health(args: Sequence[str]) -> None:
    enter_server_folder()
    state, message = health(str(config_path(os.environ)))
    sys.stdout.write(f"{message}\n")
    liveness_only = args == ["alive"] or (args == ["auto"] and in_swarm())
    healthy_states = (SERVING, ALIVE) if liveness_only else (SERVING,)
    sys.exit(0 if state in healthy_states else 1)


def _exec(command: list[str]) -> None:
    """Exec a command in this process, so that Docker's signals reach it."""
    try:
        os.execvp(command[0], command)  # noqa: S606 (what the person asked for)
    except FileNotFoundError:
        raise ImageError(f"{command[0]} is not in this image") from None


def prepare(environment: Mapping[str, str], host: str) -> Path:
    """Write zoo.cfg and myid if needed; return the path of the zoo.cfg to use."""
    for warning in lab_variable_warnings(environment):
        sys.stderr.write(f"quorumlab: {warning}\n")
    myid_path = folders(environment)[0] / "myid"
    stored_id = myid_path.read_text() if myid_path.exists() else ""
    config = config_path(environment)
    if config.exists() and not config.read_bytes().startswith(
        GENERATED_MARKER.encode()
    ):
        _warn_ignored_variables(config, environment)
        sid = environment.get(dialect_of(environment).my_id, "").strip()
        if "QUORUMLAB_BOOT" in environment and in_swarm():  # started by labctl
            config = _copy_if_dynamic(config, myid_path.parent, int(sid or 0))
    else:
        generated = read(environment, host=host, stored_id=stored_id)
        if generated.reconfig_enabled and not config.exists():
            config = _ensure_writable(Path(generated.data_dir) / config.name)
        config = _write(config, generated)
        sid = generated.my_id
    _check_data_folders(config, environment)
    if sid and not stored_id:
        _ensure_writable(myid_path).write_text(f"{sid}\n")
    return config


def _copy_if_dynamic(config: Path, data_dir: Path, my_id: int) -> Path:
    """Move a zoo.cfg that a reconfig may change to the volume; a task keeps no more."""
    text = config.read_text()
    if "reconfigEnabled=true" not in text.splitlines():
        return config
    copy = _ensure_writable(data_dir / config.name)
    text, _ = with_saved_members(text, copy, my_id)
    Files(data_dir).replace(copy.name, text.encode())
    return copy


def folders(environment: Mapping[str, str]) -> list[Path]:
    """Return the node's data directory, then its transaction log directory."""
    data_dir = environment.get("ZOO_DATA_DIR") or dialect_of(environment).data_dir
    log_dir = environment.get("ZOO_DATA_LOG_DIR") or "/datalog"
    return [Path(data_dir), Path(log_dir)]


def config_path(environment: Mapping[str, str]) -> Path:
    """Return the path of the zoo.cfg in use, or its default location."""
    candidates = [Path(path) for path in config_paths(environment)]
    return next(filter(Path.exists, candidates), candidates[0])


def resolve_file_variables(environment: Mapping[str, str]) -> dict[str, str]:
    """Return the variables with Bitnami's NAME_FILE secrets read into NAME."""
    variables = dict(environment)
    if dialect_of(environment) is BITNAMI:
        for name, path in environment.items():
            plain = name.removesuffix("_FILE")
            secret = plain.endswith(("_PASSWORD", "_PASSWORDS"))
            if plain != name and (secret or plain in BITNAMI.variables):
                variables[plain] = Path(path).read_text().strip()
                del variables[name]
    return variables


def _write(config: Path, generated: GeneratedConfig) -> Path:
    """Write zoo.cfg to its usual path, or to the data directory if read-only."""
    for warning in generated.warnings:
        sys.stderr.write(f"quorumlab: {warning}\n")
    try:
        _write_config_and_jaas(config, generated)
    except OSError:
        config = _ensure_writable(Path(generated.data_dir) / "zoo.cfg")
        _write_config_and_jaas(config, generated)
    return config


def _write_config_and_jaas(config: Path, generated: GeneratedConfig) -> None:
    """Write zoo.cfg and, if logins are enabled, the JAAS file beside it."""
    lines = list(generated.lines)
    if generated.jaas:
        secret = config.with_name("jaas.conf")
        secret.unlink(missing_ok=True)
        secret.touch(0o600)
        secret.write_text(generated.jaas)
        lines.append(f"java.security.auth.login.config={secret}")
    text, why = with_saved_members(
        "\n".join(lines) + "\n", config, int(generated.my_id or 0)
    )
    if why:
        sys.stderr.write(f"quorumlab: {why}\n")
    config.parent.stat()  # fail rather than create a missing directory
    Files(config.parent).replace(
        config.name, (GENERATED_MARKER + REGENERATION_NOTICE + text).encode()
    )


def _storage_folders(config: Path) -> list[Path]:
    """Return the folders in which a zoo.cfg keeps snapshots, and then logs."""
    try:
        settings = parse_properties(decode_settings(config.read_bytes()))
    except (OSError, ValueError):
        return []  # it is not written yet, or the node says what is wrong with it
    values = {setting.key: setting.value for setting in settings}
    named = filter(None, map(values.get, ("dataDir", "dataLogDir")))
    return [Path(folder, "version-2") for folder in named]


def _event_folders(config: Path, environment: Mapping[str, str]) -> list[Path]:
    """Return dataDir if this is a lab's server, which records its events there."""
    storage = _storage_folders(config)
    return [storage[0].parent] if storage and lab_of(environment) else []


def _check_data_folders(config: Path, environment: Mapping[str, str]) -> None:
    """Refuse unwritable folders, and warn of an empty one, which may be a mistake."""
    storage = _storage_folders(config)
    for folder in (*storage, *_event_folders(config, environment)):
        _check_writable(folder)
    if storage and not any(storage[0].glob("snapshot.*")):
        data = storage[0].parent
        sys.stderr.write(
            f"quorumlab: {data} has no data: this server starts empty. If it is not"
            " new, another volume is mounted than before\n"
        )


def _warn_ignored_variables(config: Path, environment: Mapping[str, str]) -> None:
    own = {"ZOO_MY_ID", "ZOO_SERVER_ID", "ZOO_CONF_DIR", "ZOO_DATA_DIR"}
    if ignored_names := [name for name in environment if name.startswith("ZOO_")]:
        ignored_names = [name for name in ignored_names if name not in own]
    if ignored_names:
        names = ", ".join(sorted(ignored_names))
        sys.stderr.write(f"quorumlab: {config} is there: it counts, not {names}\n")


def _ensure_writable(path: Path) -> Path:
    """Create the folder of a file that is about to be written; return the path."""
    _check_writable(path.parent)
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def _check_writable(folder: Path) -> None:
    """Raise ImageError with the remedy if a folder cannot be written or created."""
    existing = next(p for p in (folder, *folder.parents) if os.access(p, os.F_OK))
    if sys.platform != "win32" and not os.access(existing, os.W_OK):
        raise ImageError(
            f"{existing} cannot be written by uid {os.getuid()}: add the line"
            " `user: root` to this compose service (docker run: --user root). The"
            f" image then gives its data folders to uid {UID} and runs as that user"
        )


def _drop_root(environment: Mapping[str, str]) -> None:
    """If running as root, chown the data to the node's user and switch to it."""
    if sys.platform == "win32" or os.getuid() != 0:
        return
    config = config_path(environment)
    for folder in (*folders(environment), *_storage_folders(config)):
        folder.mkdir(parents=True, exist_ok=True)
        for directory, _, files in os.walk(folder):
            for path in [Path(directory), *(Path(directory) / name for name in files)]:
                os.chown(path, UID, GID, follow_symlinks=False)
    for folder in _event_folders(config, environment):
        os.chown(folder, UID, GID)  # but not the user's other files in it
    os.setgroups([])
    os.setgid(GID)
    os.setuid(UID)


if __name__ == "__main__":
    main()
