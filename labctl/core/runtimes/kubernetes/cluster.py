"""A client for a Kubernetes cluster's API server, configured by kubeconfig.

Only this module imports the client library, which handles authentication, exec and
port-forward. Its typed API would cost each command two seconds of CPU, so this module
builds the REST paths itself.
"""

import json
import os
import socket
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager
from email.utils import parsedate_to_datetime
from functools import partial
from http import HTTPStatus
from typing import Any, cast

from labctl.base.errors import CONFLICT, ENVIRONMENT, LabError, root_cause_text
from labctl.base.i18n.quoting import join_command
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.kubernetes.manifests import Object
from node.system.packages import install_command

try:
    from kubernetes import config
    from kubernetes.client import ApiClient, ApiException
    from kubernetes.stream import ws_client
    from urllib3 import disable_warnings
    from urllib3.exceptions import HTTPError, InsecureRequestWarning, ReadTimeoutError
except ImportError as missing:
    _COMMAND = join_command(install_command("kubernetes>=37"))
    raise LabError.of("cluster.no-library", ENVIRONMENT, command=_COMMAND) from missing

PODS = "pods"
CONFIGS = "configmaps"
SERVICES = "services"
CLAIMS = "persistentvolumeclaims"
POLICIES = "networkpolicies"
KINDS = {
    "Pod": PODS,
    "ConfigMap": CONFIGS,
    "Service": SERVICES,
    "PersistentVolumeClaim": CLAIMS,
    "NetworkPolicy": POLICIES,
}
_CONNECT_S = 5.0
_READ_TIMEOUT_S = 30.0
_HOST_TIMEOUT_S = 6.0  # for a request that the API server passes on to a host
_EXEC_TIMEOUT_S = 60.0
_SILENT_RETRY_S = 1.0
_STATUS_CHANNEL = 3  # the channel on which exec says how the command ended
_TIMESTAMP_LENGTH = len("2024-02-11T08:20:10")
_MERGE_PATCH = "application/merge-patch+json"
# Of a pod that is starting.
_NO_LOG_STATUSES = (HTTPStatus.NOT_FOUND, HTTPStatus.BAD_REQUEST, HTTPStatus.NO_CONTENT)
_CONNECTION_ERRORS = (OSError, HTTPError, ApiException)
Query = Iterable[tuple[str, str]]


class Cluster:
    """A Kubernetes API client for one namespace of one cluster."""

    def __init__(self, client: ApiClient, place: str, namespace: str) -> None:
        """Use this client; `place` is the kubeconfig's context."""
        self.client = client
        self.place = place
        self.namespace = namespace

    @property
    def location(self) -> dict[str, Any]:
        """The context and the namespace, as parameters of a text."""
        return {"place": self.place, "namespace": self.namespace}

    def path(self, kind: str, *below: str) -> str:
        """Return the API path of a collection, an object, or a subresource."""
        api = "apis/networking.k8s.io/v1" if kind == POLICIES else "api/v1"
        return "/".join(("", api, "namespaces", self.namespace, kind, *below))

    def get(self, kind: str, name: str) -> Object | None:
        """Return an object, None if there is none of this name."""
        status, reply = self._call("GET", self.path(kind, name))
        return None if status == HTTPStatus.NOT_FOUND else _parse_reply(status, reply)

    def list_by_labels(self, kind: str, labels: dict[str, str]) -> list[Object]:
        """Return the objects that have all of these labels."""
        selector = ",".join(f"{name}={value}" for name, value in labels.items())
        query = [("labelSelector", selector)]
        listing = _parse_reply(*self._call("GET", self.path(kind), query))
        return list(listing.get("items") or ())

    def apply(self, manifest: Object) -> None:
        """Create the object, or update the one with this name."""
        kind = KINDS[manifest["kind"]]
        name = manifest["metadata"]["name"]
        status, reply = self._call("POST", self.path(kind), body=manifest)
        if status == HTTPStatus.CONFLICT:
            self.patch(kind, name, manifest)
        else:
            _parse_reply(status, reply)

    def patch(self, kind: str, name: str, change: Object) -> None:
        """Change these fields of an object; None removes a field."""
        _parse_reply(*self._call("PATCH", self.path(kind, name), body=change))

    def delete(self, kind: str, name: str) -> None:
        """Delete an object, without waiting for its host; there need not be one."""
        query = [("gracePeriodSeconds", "0")]
        status, reply = self._call("DELETE", self.path(kind, name), query)
        if status != HTTPStatus.NOT_FOUND:
            _parse_reply(status, reply)

    def server_time_s(self) -> float:
        """Return the API server's time, in whole seconds."""
        request = self._request("GET", self.path(CONFIGS, "any"))  # a 404 has a date
        with _translating_errors():
            response = self._send(request, _READ_TIMEOUT_S)
            response.read()
        return parsedate_to_datetime(response.response.headers["Date"]).timestamp()

    def log(self, pod: str) -> Iterator[bytes]:
        """Yield the lines of a pod's log; HostSilent if its host does not answer."""
        return self._log(pod, [], _HOST_TIMEOUT_S)

    def probe_host(self, pod: str) -> None:
        """Ask a pod's host for a line of its log; HostSilent if it does not answer."""
        list(self._log(pod, [("tailLines", "1")], _HOST_TIMEOUT_S))

    def follow(
        self, pod: str, since: float | None, is_running: Callable[[], bool]
    ) -> Iterator[bytes]:
        """Follow a pod's log while `is_running()`, reconnecting without duplicates.

        After a disconnect, the log is requested again; timestamps reveal new lines.
        """
        latest_second = b""
        seen: Counter[bytes] = Counter()  # the stamped lines of the latest second
        while True:
            resume_from = latest_second
            lines_to_skip = seen.copy()
            for line in self._timestamped_lines(pod, since):
                if lines_to_skip[line]:
                    lines_to_skip[line] -= 1
                elif line >= resume_from:
                    if line[:_TIMESTAMP_LENGTH] > latest_second:
                        latest_second = line[:_TIMESTAMP_LENGTH]
                        seen.clear()
                    seen[line] += 1
                    yield line.partition(b" ")[2] + b"\n"
            if not is_running():
                return

    def _timestamped_lines(self, pod: str, since: float | None) -> Iterator[bytes]:
        """Yield timestamped log lines until the stream ends or is interrupted."""
        query = [("follow", "true"), ("timestamps", "true")]
        if since is not None:
            query.append(("sinceSeconds", str(max(1, int(time.time() - since) + 1))))
        partial_line = b""
        try:
            for chunk in self._log(pod, query, None):
                *lines, partial_line = (partial_line + chunk).split(b"\n")
                yield from lines
        except HostSilent:
            time.sleep(_SILENT_RETRY_S)
        except LabError as error:
            if not isinstance(error.__cause__, _CONNECTION_ERRORS):
                raise

    def _log(self, pod: str, query: Query, timeout_s: float | None) -> Iterator[bytes]:
        request = self._request("GET", self.path(PODS, pod, "log"), query)
        silence = HostSilent.of("cluster.pod-silent", ENVIRONMENT, pod=pod)
        with _translating_errors():
            try:
                with closing(self._send(request, timeout_s).response) as response:
                    if response.status == HTTPStatus.OK:
                        yield from response.stream(1 << 16)
                        return
                    status, reply = response.status, response.read()
            except ReadTimeoutError as error:
                raise silence from error
        # A host whose certificate the API server rejects has answered.
        if status >= HTTPStatus.INTERNAL_SERVER_ERROR and b"x509" not in reply:
            raise silence
        if status not in _NO_LOG_STATUSES:
            _parse_reply(status, reply)

    def run(self, pod: str, command: Sequence[str]) -> bytes:
        """Run a command in the pod; return what it printed, LabError if it failed."""
        query = [("command", word) for word in command]
        query += [("stdout", "true"), ("stderr", "true")]
        with _translating_errors():
            call = self._bind_websocket(ws_client.websocket_call, pod, "exec")
            channel = call(query_params=query, _preload_content=False, binary=True)
            channel.run_forever(timeout=_EXEC_TIMEOUT_S)
            output: bytes = channel.read_channel(ws_client.STDOUT_CHANNEL)
            errors = channel.read_channel(ws_client.STDERR_CHANNEL)
            exit_status = json.loads(channel.read_channel(_STATUS_CHANNEL) or "{}")
            channel.close()
        if exit_status.get("status") != "Success":
            reason = exit_status.get("message") if exit_status else errors.decode()
            raise LabError.of("cluster.refused", ENVIRONMENT, why=reason or "?")
        return output

    def connect(self, pod: str, port: int) -> socket.socket:
        """Return a connection to a port of the pod, which need not be exposed."""
        with _translating_errors():
            call = self._bind_websocket(ws_client.portforward_call, pod, "portforward")
            channel = call(query_params=[("ports", str(port))])
            return cast(socket.socket, channel.socket(port))

    def _bind_websocket(self, call: Any, pod: str, action: str) -> Callable[..., Any]:
        """Bind one of the library's websocket calls to a pod and our credentials."""
        method, url, headers, *_ = self._request("GET", self.path(PODS, pod, action))
        return partial(call, self.client.configuration, method, url, headers=headers)

    def _call(
        self, method: str, path: str, query: Query = (), body: Object | None = None
    ) -> tuple[int, bytes]:
        request = self._request(method, path, query, body)
        with _translating_errors():
            response = self._send(request, _READ_TIMEOUT_S)
            return response.status, response.read()

    def _send(self, request: Any, timeout_s: float | None) -> Any:
        return self.client.call_api(*request, _request_timeout=(_CONNECT_S, timeout_s))

    def _request(
        self, method: str, path: str, query: Query = (), body: Object | None = None
    ) -> Any:
        """Return method, URL, headers and body, including credentials."""
        kind = _MERGE_PATCH if method == "PATCH" else "application/json"
        headers = {"Accept": "application/json, */*", "Content-Type": kind}
        return self.client.param_serialize(
            method,
            path,
            query_params=list(query),
            header_params=headers,
            body=body,
            auth_settings=["BearerToken"],
        )


def connect(place: str = "", namespace: str = "") -> Cluster:
    """Connect using this kubeconfig context, or else the current or only one.

    The namespace is by default the context's. A LabError if there is no kubeconfig, or
    no such context in it.
    """
    try:
        paths = os.environ.get("KUBECONFIG") or "~/.kube/config"
        merged = config.kube_config.KubeConfigMerger(paths).config
        if merged is None or not merged.safe_get("contexts"):
            raise _no_cluster(f"no context in {paths}")
        contexts = {item["name"]: item["context"].value for item in merged["contexts"]}
        only_context = next(iter(contexts)) if len(contexts) == 1 else ""
        place = place or merged.safe_get("current-context") or only_context
        if not place:
            names = " | ".join(contexts)
            raise _no_cluster(f"no current-context: kubectl config use-context {names}")
        if place not in contexts:
            raise _no_cluster(f"no context {place}")
        client = config.new_client_from_config(paths, place, persist_config=False)
    except (config.ConfigException, OSError) as error:
        raise _no_cluster(str(error)) from error
    client.configuration.retries = False  # else each try is a line on stderr
    disable_warnings(InsecureRequestWarning)  # the kubeconfig asked for it
    client = ApiClient(client.configuration)
    namespace = namespace or contexts[place].get("namespace") or "default"
    return Cluster(client, place, namespace)


@contextmanager
def _translating_errors() -> Iterator[None]:
    """Turn the library's errors about an unreachable server into a LabError."""
    try:
        yield
    except _CONNECTION_ERRORS as error:
        reason = root_cause_text(error)
        raise LabError.of("cluster.unheard", ENVIRONMENT, why=reason) from error


def _parse_reply(status: int, reply: bytes) -> Object:
    """Parse a reply; raise LabError with the server's message if it is an error."""
    try:
        response = json.loads(reply)
    except ValueError:
        response = {"message": reply.decode("utf-8", "replace")}
    if status < HTTPStatus.BAD_REQUEST:
        return cast(Object, response)
    reason = " ".join(str(response.get("message") or status).split())
    if status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        raise LabError.of("cluster.forbidden", ENVIRONMENT, why=reason)
    code = CONFLICT if status == HTTPStatus.CONFLICT else ENVIRONMENT
    raise LabError.of("cluster.refused", code, why=reason)


def _no_cluster(why: str) -> LabError:
    return LabError.of("cluster.none", ENVIRONMENT, why=why)
