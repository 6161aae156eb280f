"""The lab: brings ensembles up, breaks them, and tells what happens and why."""


def __getattr__(name: str) -> str:
    """Look up `__version__` lazily, since that imports `node`."""
    if name != "__version__":
        raise AttributeError(name)
    from node import VERSION

    return VERSION
