"""Shared pytest configuration: markers that skip tests when a tool is missing.

A test that needs Java or a container engine is skipped without it, and the summary says
so. `QUORUMLAB_REQUIRE=all` (CI) turns every skip into a failure.
"""

import gc
import os
import signal
from collections.abc import Callable, Generator
from functools import cache
from shutil import which

import pytest
from hypothesis import HealthCheck, settings

from labctl.cli.commands import load
from node.system import collector
from tests.docker import engine, own_engine
from tests.e2e import terminal
from tests.support.kubernetes import own_cluster
from tools.harness import java, pypy
from tools.harness.browser import chromium, site

load()  # the commands, for every Sandbox
if not collector.IS_PYPY:
    gc.set_threshold(50_000)  # as in `labctl`: the default collects too often
# Optimize only the hottest of Python's WebAssembly: the rest costs more than it saves.
chromium.extra_flags.append("--js-flags=--wasm-tiering-budget=2000000000")

pytest_plugins = [
    "tests.systems.support",
    "tests.support.fixtures",
    "tests.support.two_hosts",
    "tests.tiers",
    "tests.durations",
    "tests.support.isolation",
    "tests.support.ordering",
    "tests.support.seeds",
    "tests.support.shared_fixtures",
]


def _systemd_missing() -> str:
    return "" if which("systemd-analyze") else "systemd-analyze is not installed"


_REQUIREMENTS: dict[str, tuple[str, Callable[[], str]]] = {
    "docker": ("docker", cache(engine.missing)),
    "compose": ("compose", cache(engine.compose_missing)),
    "interop": ("java", cache(java.missing)),
    "pypy": ("pypy", pypy.missing),
    "cclient": ("cli_mt", java.c_client_missing),
    "terminal": ("tmux", terminal.missing),
    "browser": ("chromium", chromium.missing),
    "site": ("firefox", site.missing_programs),
    "engine": ("engine", own_engine.missing),
    "cluster": ("cluster", own_cluster.missing),
    "systemd": ("systemd", _systemd_missing),
    "wine": ("wine", lambda: "" if which("wine") else "not in PATH"),
    "promtool": ("promtool", lambda: "" if which("promtool") else "not in PATH"),
    "chinese": ("font", cache(chromium.missing_chinese_font)),
}


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add `--rewrite`, which regenerates golden files."""
    parser.addoption("--rewrite", action="store_true", help="write golden files again")


def pytest_configure(config: pytest.Config) -> None:
    """Export `--rewrite` to helpers, and restore the default SIGINT handler.

    A shell without job control ignores SIGINT in background jobs, and the processes
    that tests start and interrupt would inherit that.
    """
    signal.signal(signal.SIGINT, signal.default_int_handler)
    pytest.register_assert_rewrite("tests.support.goldens")
    if config.getoption("--rewrite"):
        os.environ["QUORUMLAB_REWRITE"] = "1"
    _configure_hypothesis(config)


def _configure_hypothesis(config: pytest.Config) -> None:
    """Ignore the machine's speed, and draw new examples only with `--long`."""
    settings.register_profile(
        "untimed",
        deadline=None,
        suppress_health_check=[HealthCheck.too_slow],
        derandomize=not config.getoption("--long"),
    )
    settings.load_profile("untimed")


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Keep the garbage collector away from the collected tests, which all survive."""
    gc.disable()
    try:
        return (yield)
    finally:
        collector.freeze()
        gc.enable()


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip a test whose tools are missing, or fail it if CI requires them."""
    markers = {marker.name for marker in item.iter_markers()}
    for marker, (name, missing) in _REQUIREMENTS.items():
        if marker in markers and (missing_tool := missing()):
            pytest.skip(f"{name}: {missing_tool}")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Let real labs of `broken-ensemble` take turns, since its files name the ports."""
    name = item.name.replace("_", "-")
    if "broken-ensemble" in name and item.get_closest_marker("e2e"):
        with own_engine.machine_lock("quorumlab-broken-ensemble"):
            return (yield)
    return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[
    None, pytest.TestReport, pytest.TestReport
]:
    """Turn a skip into a failure when all tools are required."""
    report = yield
    xfailed = hasattr(report, "wasxfail")
    if report.skipped and not xfailed and os.environ.get("QUORUMLAB_REQUIRE") == "all":
        report.outcome = "failed"
        report.longrepr = f"required here, but skipped: {report.longrepr}"
    return report
