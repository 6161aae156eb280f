"""The exception that every checker raises."""


class Violation(AssertionError):
    """A guarantee of the protocol was violated."""

    def __init__(self, message: str, state: object = None) -> None:
        """`state` is the checker's state, kept for debugging from a traceback."""
        super().__init__(message)
        if state is not None:
            self.add_note(str(state))
