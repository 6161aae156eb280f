"""Finds the harm that a client's mistake has done, and that a recording shows.

A warning states what has happened, never what a program should have done. The same
requests are right in one recipe and wrong in another, so where they could be either,
there is no warning.
"""
