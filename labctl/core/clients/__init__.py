"""The lab's own clients: `do`, `sh`, load, and the checkers of their histories."""
