"""Runs a student's Python file under a step budget, in labctl or inside a server."""
