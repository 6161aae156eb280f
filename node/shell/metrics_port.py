"""The Prometheus port: GET /metrics, when zoo.cfg asks for it.

`metricsProvider.className` names ZooKeeper's PrometheusMetricsProvider; the port is
`metricsProvider.httpPort`, or `httpsPort` with TLS.  It also responds during elections,
and accepts any Host header, because it exposes only metrics.
"""

import asyncio
from collections.abc import Callable

from node.config.config import Config
from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.events import ListenerOpened, TlsRefused
from node.faults.commands import CommandHandler
from node.shell.descriptors import AdmissionControl
from node.shell.http import HttpConnection, Response
from node.shell.secure import Sockets, TlsListener, credentials_of
from node.tls.settings import metrics_tls

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"


class MetricsPort:
    """The HTTP listener that Prometheus scrapes."""

    token = ""

    def __init__(
        self,
        config: Config,
        render_metrics: Callable[[], str],
        publish: Callable[[Note], object],
    ) -> None:
        """`render_metrics` returns the metrics text; it is called at each scrape."""
        self.config = config
        self.render_metrics = render_metrics
        self.publish = publish
        self.servers: list[asyncio.Server | TlsListener] = []

    async def open(self) -> None:
        """Listen; OSError if a port cannot be bound, as in ZooKeeper."""
        config = self.config
        host = config.metrics_host
        admission = AdmissionControl("metrics", self.publish)
        for port, credentials in (
            (config.metrics_port, None),
            (config.metrics_https_port, credentials_of(metrics_tls(config))),
        ):
            if port:
                sockets = Sockets(
                    credentials, self._on_tls_refused, admission=admission
                )
                server = await sockets.listen(lambda: HttpConnection(self), host, port)
                self.servers.append(server)
                self.publish(note(ListenerOpened("metrics", host, port)))

    def _on_tls_refused(self, address: str, why: str) -> None:
        self.publish(note(TlsRefused("metrics", address, why), EXTERNAL_CAUSE))

    def close(self) -> None:
        """Stop listening."""
        for server in self.servers:
            server.close()

    def allows_request(self, _method: str, _target: str, _host: bytes) -> bool:
        """Return True: anyone who can connect may scrape."""
        return True

    def respond(self, method: str, target: str, _: str | None = None) -> Response:
        """Return status, content type and body for a request."""
        if method not in ("GET", "HEAD"):
            return 405, "text/plain", b"only GET is understood here\n"
        if target.partition("?")[0] != "/metrics":
            return 404, "text/plain", b"try /metrics\n"
        return 200, CONTENT_TYPE, self.render_metrics().encode()

    def handler(self, _target: str) -> CommandHandler | None:
        """Return None: only the AdminServer takes fault commands."""
        return None

    def command(self, _method: str, _handler: CommandHandler, _body: bytes) -> Response:
        """Refuse: this port takes no commands."""
        return 405, "text/plain", b"only GET is understood here\n"
