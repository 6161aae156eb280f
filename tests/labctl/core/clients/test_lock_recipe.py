"""`labctl recipe lock` counts the clients that each release wakes."""

import json

from labctl.core.execution.sandbox import Sandbox


def test_late_notifications_count_for_the_release_that_caused_them() -> None:
    with Sandbox() as sandbox:
        sandbox.run("up")
        sandbox.run("delay leader->3 200ms")
        result = sandbox.run("recipe lock --bad --clients 6 -o json")
    assert json.loads(result.out)["woken"] == [5, 4, 3, 2, 1, 0]
