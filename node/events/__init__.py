"""The events that a node publishes; `events.py` has their format and the main ones."""
