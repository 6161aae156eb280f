"""Whether an ensemble can commit, what it waits for, and what would repair it.

`decision.py` is the entry point. Its input is in `beliefs.py`, its output in
`findings.py`, and `ensemble.py` works out who reaches whom.
"""
