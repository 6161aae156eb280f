"""Recipe constants that can be imported without loading the search."""

STAGES = ("interleavings", "connections", "sessions")
SETUP_COMMAND = ("do", "--client", "admin")  # follows `up` in every counterexample
FORMAT_VERSION = 3  # of a recorded check; it rises with every change of the search
