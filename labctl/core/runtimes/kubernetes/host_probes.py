"""Finds out whether a pod's host answers, with no permission to read hosts.

A pod on a lost host stays "Running", and the cluster takes most of a minute to doubt
that. So the host is asked for a line of the pod's log. Only the first probe of a pod is
waited for; later ones run in the background, so that narration goes on meanwhile.
"""

import time
from contextlib import suppress
from math import inf
from pathlib import Path
from threading import Event, Thread

from labctl.base.errors import LabError
from labctl.base.system.atomic import write_atomically
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.kubernetes.cluster import Cluster
from labctl.core.runtimes.kubernetes.manifests import Object
from labctl.core.runtimes.kubernetes.pod_status import uid_of

_VALID_S = 2.0
_SUSPECT_WAIT_S = 1.5  # a host that is known to be silent gets less time to answer
_MARKER = "silent"  # in the node's folder: the uid of a pod whose last probe failed


class HostProbe:
    """Watches the host of one pod."""

    def __init__(self, cluster: Cluster, pod: Object, node_folder: Path) -> None:
        self.cluster = cluster
        self.pod_name = str(pod["metadata"]["name"])
        self.uid = uid_of(pod)
        self.marker = node_folder / _MARKER
        self._is_silent = _is_doubted(pod)
        with suppress(OSError):
            self._is_silent |= self.marker.read_text("utf-8") == self.uid
        self._first_result_by_s = time.monotonic() + _SUSPECT_WAIT_S
        self._has_result = Event()
        self._valid_until_s = -inf

    def is_silent(self) -> bool:
        """Return the latest result, and start another probe if that is old."""
        now_s = time.monotonic()
        if now_s > self._valid_until_s:
            self._valid_until_s = inf
            Thread(target=self._probe, daemon=True).start()
        patience_s = max(0.0, self._first_result_by_s - now_s)
        self._has_result.wait(patience_s if self._is_silent else None)
        return self._is_silent

    def note(self, *, is_silent: bool) -> None:
        """Take note of how a request to the host has ended."""
        self._is_silent = is_silent
        with suppress(OSError):  # the marker only saves the next command some time
            if is_silent:
                write_atomically(self.marker, self.uid.encode())
            else:
                self.marker.unlink(missing_ok=True)

    def _probe(self) -> None:
        is_silent = False
        try:
            self.cluster.probe_host(self.pod_name)
        except LabError as error:  # the command reports any other error itself
            is_silent = isinstance(error, HostSilent)
        finally:
            self.note(is_silent=is_silent)
            self._valid_until_s = time.monotonic() + _VALID_S
            self._has_result.set()


def _is_doubted(pod: Object) -> bool:
    """Return whether the cluster has overruled the host's last report of a pod."""
    conditions = pod.get("status", {}).get("conditions") or ()
    met = {
        condition["type"] for condition in conditions if condition["status"] == "True"
    }
    return "ContainersReady" in met and "Ready" not in met
