"""Validation of command line arguments, defaults and types."""

from pathlib import Path

import pytest

from labctl.core.execution.declaration import all_commands
from tools.harness.forked import labctl

NO_LAB_MESSAGE = "there is no lab named default"


@pytest.mark.parametrize(
    ("words", "code", "line"),
    [
        ("clock leader -2h", 4, NO_LAB_MESSAGE),  # -h is not what is meant
        ("clock leader -2h --for 5s", 4, NO_LAB_MESSAGE),
        ("clock leader -2h --bogus", 2, "there is no option --bogus"),
        ("clock leader", 2, "give an offset"),
        ("kill -1", 4, NO_LAB_MESSAGE),
        ("do create /n -1", 4, NO_LAB_MESSAGE),
        ("step -3", 2, "N takes a number from 0 to 10000, not -3"),
        ("step some", 2, "N takes a number, not some"),
        ("limit 2 --memory 64m", 4, NO_LAB_MESSAGE),
        ("limit 2 --memory 1m", 2, "minimum for a container, 6m"),
        ("limit 2 --cpus 0", 2, "a number from 0.01 to 64, not 0"),
        ("limit 2", 2, "limit what, and to how much?"),
        ("cut 1-2 --count 3", 2, "--count sets how many messages --lose drops"),
        ("cut 1-2 --lose PING --real --out-of-model", 2, "leave out --real"),
        ("start 1 --no-together", 4, NO_LAB_MESSAGE),
        ("up --no-together --nodes 1", 2, "needs at least two voters"),
        ("wait sent", 4, NO_LAB_MESSAGE),
    ],
)
def test_argument_validation_gives_the_expected_exit_code_and_message(
    tmp_path: Path, words: str, code: int, line: str
) -> None:
    home = {"LABCTL_HOME": str(tmp_path), "LABCTL_LANG": "en"}
    process = labctl(words.split(), home)
    assert (process.returncode, line in process.stderr) == (code, True), process.stderr


def test_every_default_is_within_the_bounds_of_its_option() -> None:
    for name, command in all_commands().items():
        for param in command.params:
            if param.required or param.default is None:
                continue
            if param.min is not None:
                assert param.default >= param.min, (name, param.name)
            if param.max is not None:
                assert param.default <= param.max, (name, param.name)


def test_every_parameter_has_a_supported_type() -> None:
    for command in all_commands().values():
        for param in command.params:
            assert param.choices or param.type in (str, bool, int, float, Path), param
            assert param.max is None or param.min is not None
