"""Advice that stops, removes or replaces a user's containers, and what it loses."""

import shlex
from collections.abc import Callable, Iterable, Mapping, Sequence

from docker.models.containers import Container

from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import Text
from labctl.core.runtimes.docker.compose_services import key_for
from labctl.core.runtimes.docker.description import Description


def down_hint(
    containers: Sequence[Description], project: str, params: Mapping[str, object]
) -> Text:
    """Advise the furthest step that keeps all the data: remove, stop or pause."""
    names = " ".join(container.name for container in containers)
    removal = f"docker stop {names}"
    if staying := [c.name for c in containers if not c.is_removed_on_exit]:
        removal += f" && docker rm {' '.join(staying)}"
    if loss := _loss(containers, Description.lost_on_stop):
        key = "compose.down.volatile"
        causes = {
            "--rm" if c.is_removed_on_exit else "tmpfs"
            for c in containers
            if c.lost_on_stop()
        }
        loss["cause"] = tuple(sorted(causes))
    elif loss := _loss(containers, Description.lost_on_removal):
        key = "compose.down.loses"
    else:
        key = "compose.down.hint"
    params = {**params, **loss, "containers": names, "removal": removal}
    return Text(key_for(project, key), params)


def replacing(error: LabError, containers: Iterable[Container]) -> LabError:
    """Add to an error, whose hint replaces these containers, what that would lose."""
    hint = error.hint and with_replacement_warning(error.hint, containers)
    return LabError(error.message, hint, error.code)


def with_replacement_warning(hint: Text, containers: Iterable[Container]) -> Text:
    """Add to a hint that replaces these containers what that would lose."""
    loss = _loss(map(Description, containers), Description.lost_on_replacement)
    return Text("compose.replacing", {"hint": hint, **loss}) if loss else hint


def stopping_or_replacing(error: LabError, containers: Sequence[Container]) -> LabError:
    """Add to an error, whose hint offers both steps, what each would lose."""
    if loss := _loss(map(Description, containers), Description.lost_on_stop):
        hint = Text("compose.stopping", {"hint": error.hint, **loss})
        error = LabError(error.message, hint, error.code)
    return replacing(error, containers)


def restarting(error: LabError, containers: Iterable[Container]) -> LabError:
    """Advise a backup first, if the restart in an error's hint can delete data.

    `docker restart` races with the removal of a container that has `--rm`.
    """
    volatile = [c for c in map(Description, containers) if c.lost_on_stop()]
    if not volatile:
        return error
    params = {
        "hint": error.hint,
        "names": tuple(container.name for container in volatile),
        "folders": shlex.join(_loss(volatile, Description.lost_on_stop)["folders"]),
    }
    return LabError(error.message, Text("compose.restarting", params), error.code)


def own_limits_error(containers: Sequence[Container]) -> LabError:
    """Say how to change a user's own limits, without replacing a container."""
    config = containers[0].attrs["HostConfig"]
    cpu_option = "--cpus 0.5"
    if config.get("CpuPeriod") or (config.get("CpuQuota") or 0) > 0:
        cpu_option = "--cpu-quota 50000"  # the engine refuses to mix the two
    names = tuple(container.name for container in containers)
    return LabError.of(
        "compose.limits", CONFLICT, names=names, name=names[0], cpu=cpu_option
    )


def _loss(
    containers: Iterable[Description], lost: Callable[[Description], list[str]]
) -> dict[str, tuple[str, ...]]:
    """Return the `services` and `folders` that lose data; nothing if none does."""
    pairs = [(c.service, folder) for c in containers for folder in lost(c)]
    if not pairs:
        return {}
    return {
        "services": tuple(sorted({service for service, _ in pairs})),
        "folders": tuple(sorted({folder for _, folder in pairs})),
    }
