"""The Kubernetes client: choosing a context, and resuming an interrupted pod log."""

import json
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.core.runtimes.kubernetes import cluster


def kubeconfig(folder: Path, monkeypatch, names: str, extra_fields: dict) -> None:
    contexts = [
        {"name": name, "context": {"cluster": "c", "namespace": f"of-{name}"}}
        for name in names.split()
    ]
    clusters = [{"name": "c", "cluster": {"server": "http://never-called.invalid"}}]
    kubeconfig_data = {
        "clusters": clusters,
        "contexts": contexts,
        "users": [],
        **extra_fields,
    }
    (folder / "config").write_text(json.dumps(kubeconfig_data))
    monkeypatch.setenv("KUBECONFIG", str(folder / "config"))


@pytest.mark.parametrize("extra", [{}, {"current-context": ""}])
def test_current_kube_context_is_optional_if_the_choice_is_unambiguous(
    tmp_path, monkeypatch, extra
):
    kubeconfig(tmp_path, monkeypatch, "a", extra)
    assert cluster.connect().namespace == "of-a"
    kubeconfig(tmp_path, monkeypatch, "a b", extra)
    assert cluster.connect("b").namespace == "of-b"
    with pytest.raises(LabError) as excinfo:
        cluster.connect()
    assert "use-context a | b" in excinfo.value.message.params["why"]


def test_the_current_context_is_the_default(tmp_path, monkeypatch):
    kubeconfig(tmp_path, monkeypatch, "a b", {"current-context": "b"})
    assert cluster.connect().place == "b"


@pytest.mark.parametrize("ends_abruptly", [False, True])
def test_pod_log_interrupted_at_any_byte_yields_each_line_once(ends_abruptly):
    log_lines = [
        ("1.1", "a"),
        ("2.1", "same"),
        ("2.1", "same"),
        ("2.5", "b"),
        ("3.0", "c"),
    ]
    log = [f"2024-02-11T08:20:0{stamp}Z {line}\n" for stamp, line in log_lines]

    class InterruptedCluster(cluster.Cluster):
        def __init__(self, cut_offsets):
            self.cuts = cut_offsets

        def _log(self, pod, query, timeout_s):
            yield "".join(log).encode()[: self.cuts.pop()]
            if ends_abruptly:
                with cluster._translating_errors():
                    raise OSError

    for index in range(len("".join(log))):
        cut_offsets = [None, index // 2, index]
        lines = InterruptedCluster(cut_offsets).follow(
            "zk-1", None, cut_offsets.__len__
        )
        assert b"".join(lines) == b"a\nsame\nsame\nb\nc\n", index
