"""The `server-election` assignment: a student writes the whole leader election."""
