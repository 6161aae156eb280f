"""Runs commands on simulated labs, and saves their state between commands."""
