"""Loads a student's Python file and runs its functions under a step budget."""
