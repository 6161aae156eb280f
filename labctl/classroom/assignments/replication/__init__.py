"""The `server-replication` assignment: a student writes Zab's three phases."""
