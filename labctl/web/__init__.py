"""Draws a lab, in a browser or in a file.

live/      serves `watch --web`, the page of a lab that is up
pictures/  turns events into scenes, the space-time diagram, SVG and text
frontend/  the page itself: ES modules, with a README of their own
"""
