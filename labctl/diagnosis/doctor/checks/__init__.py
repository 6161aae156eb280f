"""Ensemble configuration checks; they work on the parsed model, not on files."""
