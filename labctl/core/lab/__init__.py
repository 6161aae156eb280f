"""A running lab: its status, its event streams and its saved recordings."""
