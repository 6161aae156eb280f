"""The parts of a server that a student's file can replace.

A part's name is also its option of `labctl up`, and its file beside zoo.cfg.
"""

ELECTION, REPLICATION = "election", "replication"
PARTS = (ELECTION, REPLICATION)
# Each holds the reference of a stored file: DIGEST/FILENAME.
VARIABLES = {ELECTION: "QUORUMLAB_ELECTION", REPLICATION: "QUORUMLAB_REPLICATION"}
