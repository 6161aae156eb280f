"""A part of the pytest plugin: puts what `labctl grade` needs into a JUnit file."""

import pytest

from labctl.base.system import junit

_FIXTURES = {"zookeeper_lab", "zookeeper_program"}


def pytest_collection_finish(session: pytest.Session) -> None:
    """Record each test's points, and how many tests there are."""
    for item in session.items:
        if marker := item.get_closest_marker("points"):
            values = map(str, (*marker.args, *marker.kwargs.values()))
            item.user_properties.append((junit.POINTS, " ".join(values)))
        if "zookeeper_program" in getattr(item, "fixturenames", ()):
            item.user_properties.append((junit.TEST_COUNT, len(session.items)))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> None:
    """Record whether an exception is the program's fault."""
    if call.excinfo is None or _FIXTURES.isdisjoint(getattr(item, "fixturenames", ())):
        return
    from labctl.base.errors import ProgramFailed

    verdicts = (AssertionError, pytest.fail.Exception, ProgramFailed)
    cause = junit.PROGRAM if call.excinfo.errisinstance(verdicts) else junit.OTHER
    item.user_properties.append((junit.CAUSE, cause))
