"""Apache ZooKeeper's own server as a member of a lab."""
