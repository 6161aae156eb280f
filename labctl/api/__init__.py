"""The public Python API: `from labctl import Lab`.

`lab.py` sends command lines to a process of its own, `host.py`, which runs them as a
terminal would, and removes its labs when the user's program ends.
"""
