"""A pytest plugin that leaves out tests that cannot run on this operating system."""

import os
import sys
from pathlib import Path, WindowsPath

import pytest

SYSTEM = "darwin" if "QUORUMLAB_MISSING" in os.environ else sys.platform
TESTS_DIR = Path(__file__).resolve().parents[1]

# Folders, files, or FILE::START-OF-A-NAME below tests/.
LINUX_ONLY_TESTS = {
    "containers, Debian's packages, root": """
        browser support/kubernetes docker interop torture systems/test_stand_ins.py
    """,
    "/proc, rlimits": "node/load mutation e2e/test_live_page.py e2e/test_open_files.py",
    "stand-ins for Linux's system calls": """
        node/durability e2e/test_macos_emulation.py
        node/shell/test_durable.py node/shell/test_files.py
    """,
}
POSIX_ONLY_TESTS = {
    "signals, fork, sh, flock, FIFOs, file modes": """
        e2e released node/image labctl/core/runtimes/test_process.py
        labctl/base/system/test_parallel.py node/shell/test_data_folders.py
        labctl/classroom/assignments/test_rules_check.py::test_report_is_the_same_for_any
        labctl/testing/test_fixture.py::test_a_test_run_that_is_killed
        labctl/classroom/test_solutions.py
        labctl/classroom/test_submission.py::test_malformed_submission
        labctl/core/faults/test_faults.py::test_lab_token_is_readable_only
        labctl/base/console/test_console.py::test_broken_pipe_is_recorded
        labctl/web/live/test_security.py::test_token_is_created_once
    """,
    "symbolic links": "labctl/core/files/test_ownership.py::test_links_are_neither",
    "the modules that Python loads on POSIX": """
        labctl/cli/test_app.py::test_command_imports_only_the_modules_it_needs
        labctl/cli/test_completion.py::test_completion_imports_no_slow_module
    """,
    "a clock finer than 16 ms": """
        node/faults/test_active.py::test_replacing_a_fault
        node/faults/test_link_faults.py::test_link_fault_expires
        node/faults/test_node_faults.py::test_node_fault_expires
        node/shell/test_timers.py::test_paused_clock_fires_no_timers
    """,
    "POSIX paths and error texts": """
        labctl/core/config/test_adopt.py node/shell/test_start.py
        node/config/test_config.py
        docs/test_features_docs.py docs/test_identity_docs.py
        labctl/diagnosis/test_doctor.py
        labctl/diagnosis/test_doctor_addresses.py::test_local_files_are_ignored
        labctl/cli/reports/test_unreadable_labs.py::test_ls_reports_an_unreadable_lab
        node/shell/test_config_files.py::test_server_started_with_a_relative_path
        node/shell/test_config_files.py::test_reconfig_is_remembered
        node/tls/test_settings.py::test_password_is_read_from
        node/shell/test_addresses.py::test_listen_binds_all_addresses
    """,
}
_TESTS_BY_MISSING_FEATURE = {
    "linux": {},
    "win32": LINUX_ONLY_TESTS | POSIX_ONLY_TESTS,
}.get(sys.platform, LINUX_ONLY_TESTS)
SKIPPED_TESTS = tuple(
    f"tests/{name}" for name in " ".join(_TESTS_BY_MISSING_FEATURE.values()).split()
)
_LINUX_MARKERS = {"browser", "cluster", "compose", "docker", "engine"}


def pytest_report_header():
    return [
        f"left out on {sys.platform}: tests that need {need}"
        for need in _TESTS_BY_MISSING_FEATURE
    ]


def pytest_ignore_collect(collection_path):
    return (
        any(collection_path == TESTS_DIR.parent / name for name in SKIPPED_TESTS)
        or None
    )


def pytest_itemcollected(item):
    is_listed = any(
        "::" in name and item.nodeid.startswith(name) for name in SKIPPED_TESTS
    )
    if is_listed or (
        SKIPPED_TESTS and any(map(item.get_closest_marker, _LINUX_MARKERS))
    ):
        item.add_marker(pytest.mark.skip(f"the test cannot run on {sys.platform}"))


if sys.platform == "win32":

    class ConfigPath(WindowsPath):
        """A path that formats with slashes: in zoo.cfg, a backslash is an escape."""

        def __format__(self, _spec):
            return self.as_posix()

        def write_text(self, data, encoding=None, errors=None, newline="\n"):
            """Keep the test's own line endings, which `doctor` examines."""
            return super().write_text(data, encoding, errors, newline)

    @pytest.fixture
    def tmp_path(tmp_path):
        return ConfigPath(tmp_path)
