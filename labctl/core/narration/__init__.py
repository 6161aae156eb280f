"""Turns recorded events into sentences: the narration, `why`, `votes` and `log`."""
