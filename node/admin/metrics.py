"""Metrics: what a server has done since it started, counted from its own events.

Names are those of ZooKeeper's class ServerMetrics; dashboards look for them.  A
counter is a number; a summary becomes avg_, min_, max_, cnt_ and sum_ in `mntr`, and
quantiles, _sum and _count for Prometheus.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from node.clients.write_times import SUMMARIES as WRITE_TIMES
from node.events import events as on
from node.events import service_events
from node.measures import Measures
from node.tree.quotas import top_namespace

QUANTILES = (0.5, 0.9, 0.95, 0.99)
# Java's mntr gives percentiles of these; dashboards draw them.
PERCENTILE_METRICS = ("readlatency", "updatelatency", *WRITE_TIMES)
PERCENTILES = {"p50": 0.5, "p95": 0.95, "p99": 0.99, "p999": 0.999}

COUNTERS = (
    "commit_count",
    "connection_rejected",
    "diff_count",
    "learner_commit_received_count",
    "learner_proposal_received_count",
    "looking_count",
    "proposal_count",
    "request_throttle_wait_count",
    "snap_count",
    "stale_sessions_expired",
    "unsuccessful_handshake",
)
_OVERLOAD_REFUSAL_REASONS = ("too-many-connections", "throttled")
QUOTA_EXCEEDED = "quota_exceeded_error_per_namespace"
SUMMARIES = (
    "election_time",
    "follower_sync_time",
    "fsynctime",
    "leader_unavailable_time",
    "observer_sync_time",
    "snapshottime",
    "startup_txns_loaded",
    "sync_processor_batch_size",
    "unavailable_time",
)


class Metrics(Measures):
    """The metrics derived from a server's events and disk syncs."""

    def __init__(self) -> None:
        super().__init__(COUNTERS, SUMMARIES)
        self.keyed_counters: dict[str, Counter[str]] = {QUOTA_EXCEEDED: Counter()}
        self.fsync_times = self.summaries["fsynctime"]  # the disk's threads add to it
        self.batch_sizes = self.summaries["sync_processor_batch_size"]
        self.slow_syncs = 0  # beyond fsync.warningthresholdms
        self.leading_since_ms = 0  # when it began to serve as a leader
        self._unavailable_since_ms: int | None = None
        self._syncing_since_ms = 0
        self._handlers: dict[type[Any], Callable[[Any, int], None]] = {
            on.Recovered: self._on_recovered,
            on.TlsRefused: self._on_tls_refused,
            on.PhaseChanged: self._on_phase_changed,
            on.StateChanged: self._on_state_changed,
            on.ElectionDecided: self._on_election_decided,
            on.SyncPlanned: self._on_sync_planned,
            on.ServingClients: self._on_serving_clients,
            on.TxnsProposed: self._on_txns_proposed,
            on.TxnsLogged: self._on_txns_logged,
            on.TxnsCommitted: self._on_txns_committed,
            on.SlowSync: self._on_slow_sync,
            on.SnapshotTaken: self._on_snapshot_taken,
            on.SessionExpired: self._on_session_expired,
            on.SessionRefused: self._on_session_refused,
            service_events.RequestsThrottled: self._on_requests_throttled,
            service_events.QuotaExceeded: self._on_quota_exceeded,
        }
        self._state = ""

    def record(self, event: Any, now_ms: int) -> None:
        """Update the metrics that this event affects, if any."""
        count = self._handlers.get(type(event))
        if count is not None:
            count(event, now_ms)

    def _on_recovered(self, event: on.Recovered, _: int) -> None:
        self.summaries["startup_txns_loaded"].add(event.replayed)

    def _on_tls_refused(self, _event: on.TlsRefused, _: int) -> None:
        self.counters["unsuccessful_handshake"] += 1

    def _on_phase_changed(self, event: on.PhaseChanged, now_ms: int) -> None:
        if event.phase == "synchronization":
            self._syncing_since_ms = now_ms

    def _on_state_changed(self, event: on.StateChanged, now_ms: int) -> None:
        self._state = event.new
        if event.new == "LOOKING":
            self.counters["looking_count"] += 1
            if self._unavailable_since_ms is None:
                self._unavailable_since_ms = now_ms

    def _on_serving_clients(self, event: on.ServingClients, now_ms: int) -> None:
        is_leader = event.state == "LEADING"
        if is_leader:
            self.leading_since_ms = now_ms
        else:
            kind = "follower" if event.state == "FOLLOWING" else "observer"
            took_ms = now_ms - self._syncing_since_ms
            self.summaries[f"{kind}_sync_time"].add(took_ms)
        if self._unavailable_since_ms is not None:
            took_ms = now_ms - self._unavailable_since_ms
            self.summaries["unavailable_time"].add(took_ms)
            if is_leader:
                self.summaries["leader_unavailable_time"].add(took_ms)
            self._unavailable_since_ms = None

    def _on_election_decided(self, event: on.ElectionDecided, _: int) -> None:
        self.summaries["election_time"].add(event.took_ms)

    def _on_sync_planned(self, event: on.SyncPlanned, _: int) -> None:
        if event.mode in ("SNAP", "DIFF"):
            self.counters[f"{event.mode.lower()}_count"] += 1

    def _on_txns_proposed(self, event: on.TxnsProposed, _: int) -> None:
        self.counters["proposal_count"] += event.txns

    def _on_txns_logged(self, event: on.TxnsLogged, _: int) -> None:
        if self._state == "FOLLOWING":
            self.counters["learner_proposal_received_count"] += event.txns

    def _on_txns_committed(self, event: on.TxnsCommitted, _: int) -> None:
        is_leader = self._state == "LEADING"
        name = "commit_count" if is_leader else "learner_commit_received_count"
        self.counters[name] += event.txns

    def _on_slow_sync(self, _event: on.SlowSync, _: int) -> None:
        self.slow_syncs += 1

    def _on_snapshot_taken(self, event: on.SnapshotTaken, _: int) -> None:
        self.summaries["snapshottime"].add(event.took_ms)

    def _on_session_expired(self, _event: on.SessionExpired, _: int) -> None:
        self.counters["stale_sessions_expired"] += 1

    def _on_session_refused(self, event: on.SessionRefused, _: int) -> None:
        self.counters["connection_rejected"] += event.why in _OVERLOAD_REFUSAL_REASONS

    def _on_requests_throttled(
        self, event: service_events.RequestsThrottled, _: int
    ) -> None:
        self.counters["request_throttle_wait_count"] += event.waited

    def _on_quota_exceeded(self, event: service_events.QuotaExceeded, _: int) -> None:
        if event.hard:
            self.keyed_counters[QUOTA_EXCEEDED][top_namespace(event.path)] += (
                event.writes
            )


def mntr_values(measures: Measures) -> dict[str, float]:
    """Return counters and summaries as `mntr` names them."""
    values: dict[str, float] = dict(measures.counters)
    for name, summary in measures.summaries.items():
        mean = summary.total / summary.count if summary.count else 0.0
        values |= {
            f"avg_{name}": round(mean, 4),
            f"min_{name}": int(summary.minimum),
            f"max_{name}": int(summary.maximum),
            f"cnt_{name}": summary.count,
            f"sum_{name}": int(summary.total),
        }
        if name in PERCENTILE_METRICS:
            values |= {
                f"{suffix}_{name}": int(summary.quantile(quantile))
                for suffix, quantile in PERCENTILES.items()
            }
    return values


def prometheus_text(
    gauges: Mapping[str, Any],
    keyed_metrics: Mapping[str, Mapping[str, int]],
    all_measures: Iterable[Measures],
) -> str:
    """Return all metrics in Prometheus's text format, version 0.0.4.

    `gauges` are the current gauges; text values (the version, the state) are
    skipped. `keyed_counters` holds the labelled metrics.
    """
    lines = []
    for name, value in gauges.items():
        if isinstance(value, int | float):
            lines += [f"# TYPE {name} gauge", f"{name} {float(value)}"]
    for name, values in keyed_metrics.items():
        kind = "counter" if name == QUOTA_EXCEEDED else "gauge"
        lines.append(f"# TYPE {name} {kind}")
        for key, value in values.items():
            label = key.replace("\\", "\\\\").replace('"', '\\"')
            lines.append(f'{name}{{key="{label}"}} {float(value)}')
    for measures in all_measures:
        for name, count in measures.counters.items():
            lines += [f"# TYPE {name} counter", f"{name} {float(count)}"]
        for name, summary in measures.summaries.items():
            lines.append(f"# TYPE {name} summary")
            for quantile in QUANTILES:
                value = summary.quantile(quantile)
                lines.append(f'{name}{{quantile="{quantile}"}} {float(value)}')
            lines.append(f"{name}_count {float(summary.count)}")
            lines.append(f"{name}_sum {float(summary.total)}")
    return "\n".join(lines) + "\n"
