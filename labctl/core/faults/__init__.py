"""Inject and heal faults, and narrate their effects until the lab settles."""
