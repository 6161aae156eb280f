"""Runs one client of a recipe, with stand-ins for kazoo and for threads.

A browser has no threads, and a search must choose their order itself. So `rewrite`
turns the student's functions into generators, and `process` schedules them.
"""
