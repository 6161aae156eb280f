"""A deterministic simulator: real servers in virtual time, driven by one seed.

It is a package separate from `node` and `labctl` because it drives the node's state
machines, which `labctl` must not depend on. `labctl sim` runs it.
"""
