"""The quorum server: Apache ZooKeeper's protocols, implemented in Python."""

VERSION = "0.10.0"
