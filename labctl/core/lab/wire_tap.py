"""Keeps message capture enabled on the nodes while a user is watching it."""

from contextlib import suppress

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.config.fault_ledger import TAP_DURATION_MS, is_wire_watched
from labctl.core.lab.admin import AdminClient
from labctl.core.runtimes.base import UP, Runtime

_RENEW_INTERVAL_S = 1.0
_RETRY_DELAY_S = 0.1


class Wiretap:
    """Asks every running node to publish each protocol message with its bytes."""

    def __init__(self, admin: AdminClient, runtime: Runtime) -> None:
        # Retry later rather than wait for a node: the other taps would expire.
        self.admin = AdminClient(admin.topology, admin.token, exchange=admin.exchange)
        self.runtime = runtime
        self.renew_at_s: dict[int, float] = {}
        self.next_mark_s = 0.0

    def renew(self) -> None:
        """Renew capture on nodes where it is about to expire, or was not confirmed."""
        now_s = clock.monotonic()
        if now_s >= self.next_mark_s:
            self.next_mark_s = now_s + _RENEW_INTERVAL_S
            is_wire_watched(self.runtime.folder, now=True)
        for sid in self.admin.topology.sids:
            if now_s < self.renew_at_s.get(sid, 0.0):
                continue
            self.renew_at_s[sid] = now_s + _RETRY_DELAY_S
            if self.runtime.process_state(sid).condition == UP:
                with suppress(LabError):
                    self.admin.send(sid, "tap", {"for_ms": TAP_DURATION_MS})
                    self.renew_at_s[sid] = now_s + _RENEW_INTERVAL_S
