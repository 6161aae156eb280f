"""The rules assignment: the student implements the real server's decision rules."""
