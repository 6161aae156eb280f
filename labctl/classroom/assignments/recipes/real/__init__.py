"""Repeats a run of the search with the student's file, real kazoo and real servers.

`plan` lists the run's steps. `clients` makes kazoo stop before each such step, and
`director` lets them happen in order, injects the faults, and judges what the clients
really did. `launch` runs all that in a process of its own.
"""
