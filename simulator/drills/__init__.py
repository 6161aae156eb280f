"""Drills: scripted scenarios that random faults rarely produce."""
