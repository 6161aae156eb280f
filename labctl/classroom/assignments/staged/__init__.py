"""What the checks of an election and of replication share: stages of recorded runs."""
