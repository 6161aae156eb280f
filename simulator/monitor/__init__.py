"""Monitors a lab with a planted bug for violations that a client could observe.

`simulator.checkers` stop at the first broken rule of the protocol, often before any
harm is done. The monitor reports the harm itself, and lets the lab continue. It is
read-only, so a lab behaves the same with and without it.
"""
