"""The quorum server: Apache ZooKeeper's protocols, implemented in Python."""

VERSION = "0.11.0.dev0"
