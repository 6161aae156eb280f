"""Turns events into lines of narration, one module for each subject."""
