"""The quorumlab test suite."""
