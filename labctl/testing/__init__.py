"""The Python API with defaults for users' tests.

`lab.py` has the public `ZooKeeperLab`, and `plugin.py` the pytest fixtures.
"""
