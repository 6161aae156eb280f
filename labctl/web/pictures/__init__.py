"""Draws a recording: as an interactive page, as SVG, or as text."""
