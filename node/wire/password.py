"""The password with which a client continues its session on any server."""

_PASSWORD_SECRET = 0xB3415C00
_JAVA_MULTIPLIER = 0x5DEECE66D
_JAVA_MASK = (1 << 48) - 1


def password_of(session: int) -> bytes:
    """Return a session's 16-byte password.

    The bytes are the output of java.util.Random seeded with the id and a constant, so
    every server of the ensemble can compute the password.
    """
    state = ((session ^ _PASSWORD_SECRET) ^ _JAVA_MULTIPLIER) & _JAVA_MASK
    password = b""
    for _ in range(4):
        state = (state * _JAVA_MULTIPLIER + 0xB) & _JAVA_MASK
        password += (state >> 16).to_bytes(4, "little")
    return password
