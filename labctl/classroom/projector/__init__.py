"""Presents an exercise to a class: slides, and votes by show of hands or phone."""
