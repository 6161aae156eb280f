"""A lab's description: its topology, its config files and its active faults."""
