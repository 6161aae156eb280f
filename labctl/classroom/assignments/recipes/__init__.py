"""The recipe assignments: a model checker for a student's ZooKeeper clients.

`runtime` runs one client's code, with kazoo's threads, on a list of inputs. `student`
turns those runs into a graph of the client's states, which `behavior` explores. `world`
applies one client action or fault, `search` tries the interleavings of those moves, and
`specs` defines the violations. `real` repeats a run with kazoo and real servers.
"""
