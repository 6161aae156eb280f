"""Reads the output of pods, as far as their hosts answer."""

import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from labctl.base.errors import LabError
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.kubernetes.cluster import Cluster
from labctl.core.runtimes.kubernetes.host_probes import HostProbe
from labctl.core.runtimes.kubernetes.manifests import Object
from labctl.core.runtimes.kubernetes.pod_status import (
    exit_info,
    has_started,
    host_of,
    uid_of,
)
from labctl.core.runtimes.output import Output, lines_of

_POLL_S = 0.1


class PodOutput:
    """The output of a lab's pods."""

    def __init__(
        self,
        cluster: Cluster,
        pod_of: Callable[[int], Object | None],
        folder_of: Callable[[int], Path],
    ) -> None:
        self.cluster = cluster
        self.pod_of = pod_of
        self.folder_of = folder_of
        self._probes: dict[str, HostProbe] = {}  # by the pod's uid

    def is_host_silent(self, sid: int, pod: Object) -> bool:
        """Return whether a node's pod is on a host that does not answer."""
        return bool(host_of(pod)) and self._probe(sid, pod).is_silent()

    def lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        """Return a pod's event lines (JSON) or log lines, from its single stream."""
        pod = self._readable_pod(sid)
        if pod is None:
            return []
        try:
            lines = lines_of(b"".join(self.cluster.log(pod["metadata"]["name"])))
        except HostSilent:
            self._probe(sid, pod).note(is_silent=True)
            return []
        return [line for line in lines if line.startswith("{") == events]

    def open_stream(self, sid: int, *, events: bool) -> Output | None:
        """Return a pod's events or log as a stream; None until it can be read."""
        pod = self._readable_pod(sid)
        if pod is None:
            return None

        def is_running() -> bool:
            current = self.pod_of(sid)
            if current is None or uid_of(current) != uid_of(pod) or exit_info(current):
                return False
            time.sleep(_POLL_S)
            return True

        def chunks(since: float | None) -> Iterator[bytes]:
            with suppress(LabError):
                lines = self.cluster.follow(pod["metadata"]["name"], since, is_running)
                yield from (line for line in lines if line.startswith(b"{") == events)

        # The cluster is asked for the last so many seconds, which our clock counts.
        return Output(uid_of(pod), chunks, time.time)

    def _readable_pod(self, sid: int) -> Object | None:
        pod = self.pod_of(sid)
        if pod is None or not has_started(pod) or self.is_host_silent(sid, pod):
            return None
        return pod

    def _probe(self, sid: int, pod: Object) -> HostProbe:
        if uid_of(pod) not in self._probes:
            self._probes[uid_of(pod)] = HostProbe(
                self.cluster, pod, self.folder_of(sid)
            )
        return self._probes[uid_of(pod)]
