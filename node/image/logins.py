"""Turns Bitnami's user and password variables into zoo.cfg lines and a JAAS file.

    ZOO_ENABLE_AUTH=yes          ZOO_SERVER_USERS=ada,bob  ZOO_SERVER_PASSWORDS=x,y
    ZOO_ENABLE_QUORUM_AUTH=yes   the same with QUORUM, plus this server's own login

The JAAS file is written beside zoo.cfg, and only the node's own user may read it.
"""

import re
from collections.abc import Mapping
from typing import NamedTuple

from node.image.dialects import TRUTHY
from node.image.members import ImageError

CLIENT_AUTH_VARIABLE, QUORUM_AUTH_VARIABLE = "ZOO_ENABLE_AUTH", "ZOO_ENABLE_QUORUM_AUTH"
AUTH_VARIABLES = (CLIENT_AUTH_VARIABLE, QUORUM_AUTH_VARIABLE)
ALLOW_ANONYMOUS = "ALLOW_ANONYMOUS_LOGIN"
_AUTH_PACKAGE = "org.apache.zookeeper.server.auth"


class LoginConfig(NamedTuple):
    """The zoo.cfg lines and the JAAS file that the login variables produce."""

    lines: tuple[str, ...] = ()  # of zoo.cfg
    jaas: str = ""  # the file; "": nobody logs in


def login_config(environment: Mapping[str, str]) -> LoginConfig:
    """Return the login configuration; ImageError if a name or password is missing.

    Clients must log in, unless ALLOW_ANONYMOUS_LOGIN=yes.
    """
    lines, sections = [], []
    if _is_enabled(environment, CLIENT_AUTH_VARIABLE):
        lines.append(f"authProvider.sasl={_AUTH_PACKAGE}.SASLAuthenticationProvider")
        if not _is_enabled(environment, ALLOW_ANONYMOUS):
            lines.append("sessionRequireClientSASLAuth=true")
        sections.append(
            _format_jaas_section("Server", _user_options(environment, "ZOO_SERVER"))
        )
        credentials = _credentials(environment, "ZOO_CLIENT", required=False)
        sections.append(
            _format_jaas_section("Client", credentials) if credentials else ""
        )
    if _is_enabled(environment, QUORUM_AUTH_VARIABLE):
        lines.append("quorum.auth.enableSasl=true")
        lines.append("quorum.auth.learnerRequireSasl=true")
        lines.append("quorum.auth.serverRequireSasl=true")
        users = _user_options(environment, "ZOO_QUORUM_SERVER")
        sections.append(_format_jaas_section("QuorumServer", users))
        credentials = _credentials(environment, "ZOO_QUORUM_LEARNER", required=True)
        sections.append(_format_jaas_section("QuorumLearner", credentials))
    return LoginConfig(tuple(lines), "".join(sections))


def _is_enabled(environment: Mapping[str, str], name: str) -> bool:
    return environment.get(name, "").lower() in TRUTHY


def _user_options(environment: Mapping[str, str], name: str) -> dict[str, str]:
    """Return the JAAS options that define the users and their passwords."""
    users, passwords = (
        re.findall(r"[^;,\s]+", environment.get(f"{name}_{suffix}", ""))
        for suffix in ("USERS", "PASSWORDS")
    )
    if not users or len(users) != len(passwords):
        raise ImageError(
            f"{name}_USERS names {len(users)} and {name}_PASSWORDS has"
            f" {len(passwords)}: give each user a password"
        )
    return {
        f"user_{user}": password
        for user, password in zip(users, passwords, strict=True)
    }


def _credentials(
    environment: Mapping[str, str], name: str, *, required: bool
) -> dict[str, str]:
    """Return the JAAS options with the user name and password to log in with."""
    user, password = (
        environment.get(f"{name}_{suffix}", "") for suffix in ("USER", "PASSWORD")
    )
    if required and not (user and password):
        raise ImageError(f"{name}_USER and {name}_PASSWORD must say who we log in as")
    return {"username": user, "password": password} if user else {}


def _format_jaas_section(name: str, options: Mapping[str, str]) -> str:
    lines = [f"{name} {{", f"    {_AUTH_PACKAGE}.DigestLoginModule required"]
    for key, value in options.items():
        escaped_value = value.replace("\\", "\\\\").replace('"', '\\"')
        lines.append(f'    {key}="{escaped_value}"')
    return "\n".join(lines) + ";\n};\n"
