"""Monitors a lab with a planted bug for violations that a client could observe.

`simulator.checkers` stop at the first broken rule of the protocol, often before any
harm is done. The monitor reports the harm, and the lab goes on. It only reads: a lab
runs the same with and without it.
"""
