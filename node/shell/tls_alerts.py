"""Tell the other side why its TLS handshake failed.

OpenSSL answers a bad certificate with an alert that names the fault, but asyncio closes
the socket without sending it.  A server whose own certificate has expired would then
see nothing but closed connections.
"""

import asyncio
import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from contextvars import ContextVar

LINGER_S = 0.5  # how long the other side gets to read the alert and disconnect

_report: ContextVar[Callable[[ssl.SSLError], None]] = ContextVar("report")


class AlertingSSLObject(ssl.SSLObject):
    """Reports a failed handshake to `send_alert_on_failure`, not the event loop."""

    failed = False

    def do_handshake(self) -> None:
        """On failure, ask for more data, so that the loop sends the TLS alert."""
        if not self.failed:
            try:
                super().do_handshake()
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError):
                raise
            except ssl.SSLError as error:
                self.failed = True
                _report.get()(error)
            else:
                return
        raise ssl.SSLWantReadError


@asynccontextmanager
async def send_alert_on_failure() -> AsyncIterator[None]:
    """Wrap one handshake; if it fails, raise its SSLError once the alert is sent."""
    failures: list[ssl.SSLError] = []
    deadline = asyncio.timeout(None)

    def report(error: ssl.SSLError) -> None:
        failures.append(error)
        deadline.reschedule(asyncio.get_running_loop().time() + LINGER_S)

    token = _report.set(report)
    try:
        async with deadline:
            yield
    except OSError:
        if failures:
            raise failures[0] from None
        raise
    finally:
        _report.reset(token)
