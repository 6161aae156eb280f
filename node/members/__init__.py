"""The servers of an ensemble, and which sets of them form a quorum."""
