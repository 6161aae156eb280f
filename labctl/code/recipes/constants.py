"""Names that others need without importing the search."""

STAGES = ("interleavings", "connections", "sessions")
SETUP_COMMAND = ("do", "--client", "admin")  # follows `up` in every counterexample
