"""One run of a searched test, in which the programs' requests take turns.

Like all of `labctl.testing`, it must not import `node`, which may be a user's module.
"""
