"""Registry credentials that do not depend on a working credential helper.

`~/.docker/config.json` often names the helper of a Docker Desktop that was uninstalled.
A lab needs only public images, so it goes on without that helper's credentials.
"""

import warnings
from typing import Any

from docker import DockerClient
from docker.auth import AuthConfig
from docker.credentials import StoreError
from docker.errors import DockerException


class _TolerantAuthConfig(AuthConfig):
    """Falls back to the credentials in the file when a helper is missing or fails."""

    def get_all_credentials(self) -> dict[str, Any]:
        try:
            with warnings.catch_warnings(action="ignore"):  # "… is not installed"
                return dict(super().get_all_credentials())
        except (StoreError, DockerException):
            return dict(self.auths)

    def resolve_authconfig(self, registry: str | None = None) -> Any:
        try:
            with warnings.catch_warnings(action="ignore"):
                return super().resolve_authconfig(registry)
        except (StoreError, DockerException):
            return AuthConfig({"auths": self.auths}).resolve_authconfig(registry)


def tolerate_broken_helpers(client: DockerClient) -> None:
    """Make this client ignore credential helpers that do not work."""
    api: Any = client.api  # the SDK has no public way to replace its credentials
    api._auth_configs = _TolerantAuthConfig(api._auth_configs)  # noqa: SLF001
