"""Tests alternative solutions of the `ambiguous-write` exercise."""

import re

import pytest

from labctl.base.errors import ASKED_FALSE
from labctl.core.execution.sandbox import Sandbox

CREATE = 'do "create -s {path}/n- 1"'


@pytest.mark.parametrize(
    ("commands", "cause"),
    [
        (
            ["cut clients --lose reply --op set", CREATE, CREATE],
            "at that point it needs: labctl cut clients --lose reply\n",
        ),
        (
            [CREATE, CREATE, "cut clients --lose reply", CREATE, CREATE],
            "out of order: labctl cut clients --lose reply",
        ),
    ],
)
def test_check_explains_how_the_student_deviated_from_the_steps(commands, cause):
    with Sandbox() as sandbox:
        path = re.search(r"/\w+", sandbox.run("ex start ambiguous-write").out)[0]
        for line in ("ex predict 2", "up", 'do "create {path} 0"', *commands):
            sandbox.run(line.format(path=path))
        result = sandbox.run("ex check")
    assert result.code == ASKED_FALSE
    assert cause in result.out
    assert "it was" not in result.out.lower()
