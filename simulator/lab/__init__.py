"""The runtime behind `labctl up --runtime sim`: complete servers in virtual time.

The node's real port, fault and AdminServer code runs on a simulated event loop and
network, so labctl can treat these servers like real processes.
"""

EPOCH_MS = 1_767_225_600_000  # 2026-01-01 UTC: the servers' wall clocks begin here
