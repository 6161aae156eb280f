"""The members that the runtime and the console of `ZooKeeperLab.lab` had in a release.

Only the objects that a user's test gets have them, so that labctl cannot rely on them.
"""

from collections.abc import Callable
from functools import partial

from labctl.config.capabilities import Provisioning
from labctl.console.console import Console
from labctl.runtimes import servers
from labctl.runtimes.base import Runtime, Signal
from labctl.runtimes.java.streams import has_run_java

_LOG_HEADER_BYTES = 16
_SIGNALS: dict[str, Signal] = {
    "terminate": "TERM",
    "kill": "KILL",
    "pause": "STOP",
    "resume": "CONT",
}
_FUNCTIONS: tuple[Callable[..., object], ...] = (
    has_run_java,
    servers.check_command,
    servers.collect_events,
    servers.hold,
    servers.impair,
    servers.refusal,
    servers.to_local_time,
    servers.update_code,
)
# What the others did on a runtime that lacks their capability.
_DEFAULTS: dict[str, Callable[..., object]] = {
    "cancel_prepared_starts": lambda: None,
    "configure": lambda *_, **__: None,
    "create": lambda: iter(()),
    "created_ms": lambda *_, **__: 0.0,
    "ending_note": lambda: None,
    "guests": list,
    "is_held": lambda *_, **__: False,
    "names_note": lambda: None,
    "prepare_starts": lambda *_, **__: None,
    "reconnect": lambda *_, **__: None,
    "remove": list,
    "restore_config": lambda *_, **__: None,
    "sightings": dict,
    "wipe": lambda *_, **__: 0,
}


class ReleasedConsole(Console):
    """A console that `quiet` or `prints_json` silences."""

    @property
    def quiet(self) -> bool:
        """Whether text is withheld."""
        return self.is_mute

    @quiet.setter
    def quiet(self, value: bool) -> None:
        self.is_mute = value

    prints_json = quiet


def add_released_names(runtime: Runtime) -> None:
    """Give this runtime object each released member that its class lacks."""
    members: dict[str, object] = {
        **_DEFAULTS,
        **{function.__name__: partial(function, runtime) for function in _FUNCTIONS},
        "txn_logs": partial(_txn_logs, runtime),
        "run": runtime.process_state,
        "check_removable": partial(servers.check_command, runtime, "down"),
        "owns_servers": isinstance(runtime, Provisioning),
    }
    for name, signal in _SIGNALS.items():
        members[name] = partial(runtime.send_signal, name=signal)
    if isinstance(runtime, Provisioning):
        members["restore_config"] = runtime.configure
    for name, member in members.items():
        if not hasattr(runtime, name):
            setattr(runtime, name, member)
    vars(runtime)["history"] = lambda sid: list(type(runtime).history(runtime, sid))


def _txn_logs(runtime: Runtime, sid: int) -> list[bytes]:
    """Return each log file without its padding; its header ends with zeros too."""
    logs = runtime.open_txn_logs(sid)
    return [log.read(_LOG_HEADER_BYTES) + log.read().rstrip(b"\0") for log in logs]
