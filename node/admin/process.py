"""Resource usage of this process, as the operating system reports it."""

import time

from node.system import resources

_STARTED_S = time.time()


def descriptor_counts() -> dict[str, int]:
    """Return the open and maximum file descriptor counts, where available."""
    counts = {}
    if limits := resources.file_limits():
        counts["max_file_descriptor_count"] = limits[0]
    if open_file_count := resources.open_files():
        counts["open_file_descriptor_count"] = open_file_count
    return counts


def process_metrics() -> dict[str, float]:
    """Return the standard Prometheus process metrics, by name."""
    fd_counts = descriptor_counts()
    numbers = {
        "process_cpu_seconds_total": time.process_time(),
        "process_start_time_seconds": _STARTED_S,
        "process_open_fds": fd_counts.get("open_file_descriptor_count", -1),
        "process_max_fds": fd_counts.get("max_file_descriptor_count", -1),
    }
    if resident_bytes := resources.resident_bytes():
        numbers["process_resident_memory_bytes"] = resident_bytes
    return numbers
