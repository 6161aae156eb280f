"""Prints the public surface of the imported source tree, one name per line.

It also runs in a release's tree, to record that release's names.
"""

import inspect
import re
import sys
from collections.abc import Iterable, Iterator
from importlib import import_module
from pathlib import Path

# Set by labctl for the node that it starts: both are always of one version.
_INTERNAL_NAMES = {
    "QUORUMLAB_BOOT",
    "QUORUMLAB_TOKEN",
    "QUORUMLAB_ORDERS",
    "QUORUMLAB_FAULTS",
}
_ENV_VARIABLE_PATTERN = re.compile(
    r"\b(?:LABCTL|QUORUMLAB|ZOO|BASE)_[A-Z0-9_]*[A-Z0-9]\b"
)


def commands() -> Iterator[str]:
    """Yield the commands and options; shared options are listed once."""
    program = import_module("labctl.cli.run")
    program.load()
    shared_options = import_module("labctl.core.execution.shared_options").SHARED_PARAMS
    yield from (f"option {flag}" for param in shared_options for flag in param.flags)
    yield from (f"option {flag}" for flag in ("--version", *program._COMPLETION_FLAGS))
    for name, command in (
        import_module("labctl.core.execution.declaration").all_commands().items()
    ):
        yield f"verb labctl {name}"
        for param in command.params:
            for flag in (*param.flags, *param.negated_flags):
                yield f"option labctl {name} {flag}"
                yield from (f"option labctl {name} {flag} {c}" for c in param.choices)


def words() -> Iterator[str]:
    """Yield the conditions of `wait`, and the node selectors."""
    catalog = import_module("labctl.base.i18n.text").CATALOG
    for key, command_name in (("wait.hint", "wait"), ("target.hint", "node")):
        examples = catalog[key][0].removeprefix("for example: ")
        yield from (f"word {command_name} {word}" for word in examples.split(" · "))


def exit_codes() -> Iterator[str]:
    """Yield the exit codes."""
    for name, value in vars(import_module("labctl.base.errors")).items():
        if name.isupper() and isinstance(value, int):
            yield f"exit {value} {name}"


def settings() -> Iterator[str]:
    """Yield the keys of zoo.cfg that the node obeys."""
    known = import_module("node.config.config_keys")
    for key, key_info in known.KEYS.items():
        if key_info.fate == known.OBEYED:
            yield f"zoo.cfg {key}"


def variables(root: Path) -> Iterable[str]:
    """Return the environment variables that sources and container files name."""
    files = [
        path
        for package in ("node", "labctl")
        for path in (root / package).rglob("*.py")
    ]
    files += [root / "Dockerfile", root / "docker-compose.yml"]
    env_names = {
        name
        for path in files
        for name in _ENV_VARIABLE_PATTERN.findall(path.read_text("utf-8"))
    }
    return (f"environment {name}" for name in env_names - _INTERNAL_NAMES)


def targets(root: Path) -> Iterable[str]:
    """Return the Makefile's targets."""
    text = (root / "Makefile").read_text(encoding="utf-8")
    for name in " ".join(re.findall(r"(?m)^include (.*)", text)).split():
        text += (root / name).read_text(encoding="utf-8")
    rules = re.findall(r"^([a-z][a-z -]*):", text, re.MULTILINE)
    return {f"make {name}" for names in rules for name in names.split()}


def testing_api_names() -> Iterator[str]:
    """Yield the public pytest fixtures and the members of `ZooKeeperLab`."""
    lab = import_module("labctl.testing.lab")
    plugin_source = (Path(lab.__file__).parent / "plugin.py").read_text(
        encoding="utf-8"
    )
    for name in re.findall(r"@pytest\.fixture.*\ndef (\w+)", plugin_source):
        yield f"fixture {name}"
    for name, member in inspect.getmembers(lab.ZooKeeperLab):
        if name.startswith("_") and name != "__init__":
            continue
        yield f"testing ZooKeeperLab.{name}"
        if inspect.isfunction(member):
            for word in list(inspect.signature(member).parameters)[1:]:
                yield f"testing ZooKeeperLab.{name} {word}"


def events() -> Iterator[str]:
    """Yield every event field's name, prefixed with the recording format version."""
    node = import_module("node.events.events")
    for name, kind in node.EVENTS.items():
        yield from (f"event {node.SCHEMA_VERSION} {name}.{at}" for at in kind._fields)


def surface() -> set[str]:
    """Return all names of the tree that is imported."""
    root = Path(import_module("node").__file__ or "").parents[1]
    return {
        *commands(), *words(), *exit_codes(), *settings(), *variables(root),
        *targets(root), *testing_api_names(), *events(),
    }  # fmt: skip


if __name__ == "__main__":
    sys.stdout.write("".join(f"{name}\n" for name in sorted(surface())))
