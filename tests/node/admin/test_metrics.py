"""Metrics are counted from events, and written as Prometheus reads them."""

from prometheus_client.parser import text_string_to_metric_families

from node.admin.metrics import Metrics, mntr_values, prometheus_text
from node.events import events as on
from node.events import service_events


def metrics_after_failover() -> Metrics:
    """The metrics of a server that followed, lost its leader, and then led."""
    metrics = Metrics()
    decision = on.ElectionDecided("FOLLOWING", 1, 2, 0, 0, (1, 2), 2, 3, "vote", 30)
    for now_ms, event in (
        (0, on.StateChanged("", "LOOKING", "start")),
        (30, decision),
        (30, on.StateChanged("LOOKING", "FOLLOWING", "elected")),
        (90, on.ServingClients("FOLLOWING", 1)),
        (95, on.TxnsLogged(1, 4, 4)),
        (96, on.TxnsCommitted(1, 3, 3)),
        (100, on.StateChanged("FOLLOWING", "LOOKING", "leader-lost")),
        (150, decision._replace(state="LEADING", took_ms=50)),
        (150, on.StateChanged("LOOKING", "LEADING", "elected")),
        (151, on.SyncPlanned(3, "DIFF", "recent", 1, 1, 3, -1, 2)),
        (160, on.ServingClients("LEADING", 2)),
        (170, on.TxnsProposed(1, 7, 7)),
        (171, on.TxnsLogged(1, 7, 7)),
        (172, on.TxnsCommitted(1, 6, 6)),
    ):
        metrics.record(event, now_ms)
    return metrics


def test_events_are_counted_under_zookeeper_metric_names() -> None:
    values = mntr_values(metrics_after_failover())
    assert values["looking_count"] == 2
    assert (values["cnt_election_time"], values["avg_election_time"]) == (2, 40)
    assert (values["min_unavailable_time"], values["max_unavailable_time"]) == (60, 90)
    assert values["learner_proposal_received_count"] == 4
    assert values["learner_commit_received_count"] == 3
    assert (values["proposal_count"], values["commit_count"]) == (7, 6)
    assert (values["diff_count"], values["snap_count"]) == (1, 0)


def test_exposition_is_parsed_by_the_prometheus_client() -> None:
    monitor = {"version": "3.8.0", "znode_count": 5, "avg_latency": 0.25}
    metrics = metrics_after_failover()
    metrics.fsync_times.add(2.5)
    text = prometheus_text(monitor, {}, [metrics])
    families = {family.name: family for family in text_string_to_metric_families(text)}
    assert families["znode_count"].samples[0].value == 5
    assert "version" not in families
    assert families["election_time"].type == "summary"
    quantiles = {
        sample.labels["quantile"]: sample.value
        for sample in families["election_time"].samples
        if "quantile" in sample.labels
    }
    assert quantiles == {"0.5": 50, "0.9": 50, "0.95": 50, "0.99": 50}
    assert families["looking_count"].type == "counter"
    type_names = [line.split()[2] for line in text.splitlines() if line[0] == "#"]
    assert len(type_names) == len(set(type_names)), "a name is typed once"


def test_writes_beyond_quotas_are_counted_by_their_top_namespace() -> None:
    metrics = Metrics()
    for path, is_hard, writes in (("/a/b", True, 2), ("/a", True, 1), ("/c", False, 9)):
        metrics.record(
            service_events.QuotaExceeded(path, "count", 3, 2, is_hard, writes), 0
        )

    text = prometheus_text({}, metrics.keyed_counters, [metrics])

    families = {family.name: family for family in text_string_to_metric_families(text)}
    (sample,) = families["quota_exceeded_error_per_namespace"].samples
    assert (sample.labels, sample.value) == ({"key": "a"}, 3)


def test_special_characters_in_a_namespace_label_are_escaped() -> None:
    namespace = 'a"b\\c'
    text = prometheus_text({}, {"quota_count_usage_per_namespace": {namespace: 4}}, [])

    families = {family.name: family for family in text_string_to_metric_families(text)}
    (sample,) = families["quota_count_usage_per_namespace"].samples
    assert sample.labels == {"key": namespace}
