"""A pytest plugin that keeps `make test` short, with a stored table of durations.

`durations.txt` has the mean time of one case of each test function that needs only
Python, unless that time is negligible. A listed function gets `BUDGET_MS`: its first
cases run in `make test` until that is used up, and the others get the marker `system`.
A function runs whole if it is marked `smoke`, or is not listed, as a new one is not.

`--record-durations` updates the lines of the functions that ran, and drops those of
functions that no longer exist. Use it on an idle machine.
"""

from collections import defaultdict
from statistics import mean

import pytest

from tests.tiers import is_plain, marker_names, tier

TABLE_PATH = "tests/durations.txt"
BUDGET_MS = 150
NEGLIGIBLE_MS = 25

_TABLE = pytest.StashKey[dict[str, int]]()


def function_of(nodeid):
    return nodeid.partition("[")[0]


def read_table(path):
    lines = path.read_text(encoding="utf-8").splitlines()
    return {function: int(ms) for function, ms in map(str.split, lines)}


def write_table(path, table):
    listed = sorted(name for name, ms in table.items() if ms >= NEGLIGIBLE_MS)
    text = "".join(f"{function} {table[function]}\n" for function in listed)
    path.write_text(text, encoding="utf-8", newline="\n")


def pytest_addoption(parser):
    parser.addoption(
        "--record-durations", action="store_true", help=f"update {TABLE_PATH}"
    )


def pytest_configure(config):
    config.stash[_TABLE] = read_table(config.rootpath / TABLE_PATH)
    is_worker = hasattr(config, "workerinput")
    if config.getoption("--record-durations") and not is_worker:
        config.pluginmanager.register(_Recorder(config))


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem(collector):
    cases = yield
    if isinstance(cases, list) and cases:
        case_ms = collector.config.stash[_TABLE].get(function_of(cases[0].nodeid))
        if case_ms and "smoke" not in marker_names(cases[0]):
            quick_cases = [case for case in cases if tier(case) == "quick"]
            for case in quick_cases[BUDGET_MS // case_ms :]:
                case.add_marker(pytest.mark.system)
    return cases


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    report.is_plain = is_plain(item)  # the recorder's process sees no markers
    return report


class _Recorder:
    def __init__(self, config):
        self.root = config.rootpath
        self.table = config.stash[_TABLE]
        self.seconds_by_case = defaultdict(float)

    def pytest_runtest_logreport(self, report):
        if getattr(report, "is_plain", False):  # a crashed worker's report lacks it
            self.seconds_by_case[report.nodeid] += report.duration

    def pytest_sessionfinish(self):
        times = defaultdict(list)
        for case, seconds in self.seconds_by_case.items():
            times[function_of(case)].append(seconds * 1000)
        table = {name: ms for name, ms in self.table.items() if self._exists(name)}
        table |= {function: round(mean(ms)) for function, ms in times.items()}
        write_table(self.root / TABLE_PATH, table)

    def _exists(self, function):
        file, *_, name = function.split("::")
        path = self.root / file
        return path.exists() and f"def {name}(" in path.read_text(encoding="utf-8")
