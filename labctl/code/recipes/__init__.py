"""The recipe assignments: a model checker for a student's ZooKeeper clients.

A client is a function from the replies so far to its next action (`behavior`), found by
running the student's code again on those replies (`process`), so no thread is needed.
`world` lets one client act or suffer a fault, `search` tries every order of those
moves, and `specs` says what counts as harm.
"""
