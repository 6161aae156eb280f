"""A lab as a compose file or a Swarm stack: one service for each server."""

import json
from collections.abc import Callable, Mapping

from labctl.core.config.config_files import IMAGE
from labctl.core.config.topology import Node
from labctl.core.deploy.blueprint import Blueprint, Files

# The image's variables for keys of zoo.cfg; all others go into ZOO_CFG_EXTRA.
VARIABLES: Mapping[str, str] = {
    "tickTime": "ZOO_TICK_TIME",
    "initLimit": "ZOO_INIT_LIMIT",
    "syncLimit": "ZOO_SYNC_LIMIT",
    "maxClientCnxns": "ZOO_MAX_CLIENT_CNXNS",
    "4lw.commands.whitelist": "ZOO_4LW_COMMANDS_WHITELIST",
}


def files(blueprint: Blueprint) -> Files:
    """Return the compose file; docker-compose 1.29 reads it as well as v2."""

    def ports(node: Node) -> list[str]:
        pairs = [f"127.0.0.1:{node.client}:2181", f"127.0.0.1:{node.admin}:8080"]
        return [f"    ports: {json.dumps(pairs)}"]

    lines = [
        *blueprint.comment("compose", lab=blueprint.topology.lab),
        *blueprint.comment("compose.image", image=IMAGE),
        "",
        "x-server: &server",
        f"  image: {IMAGE}",
        '  restart: "no"',
        *_service_lines(blueprint, ports, blueprint.comment("compose.volumes")),
    ]
    return {"docker-compose.yml": "\n".join(lines) + "\n"}


def stack(blueprint: Blueprint) -> Files:
    """Return the file for `docker stack deploy`."""

    def ports(node: Node) -> list[str]:
        return [
            "    ports:",
            f"      - {{ published: {node.client}, target: 2181, mode: host }}",
            f"      - {{ published: {node.admin}, target: 8080, mode: host }}",
        ]

    lines = [
        *blueprint.comment("swarm", lab=blueprint.topology.lab, image=IMAGE),
        'version: "3.8"',
        "",
        *blueprint.comment("swarm.server"),
        "x-server: &server",
        f"  image: {IMAGE}",
        "  healthcheck: { disable: true }",
        "  deploy:",
        "    endpoint_mode: dnsrr",
        "    restart_policy: { condition: any, delay: 5s }",
        *_service_lines(blueprint, ports, blueprint.comment("swarm.volumes")),
    ]
    return {"stack.yml": "\n".join(lines) + "\n"}


def _service_lines(
    blueprint: Blueprint, ports: Callable[[Node], list[str]], volume_comment: list[str]
) -> list[str]:
    """Return the shared variables, the services and their volumes."""
    nodes = blueprint.topology.nodes
    shared = variables(blueprint.shared)
    lines = [
        "",
        *blueprint.comment("compose.ensemble"),
        "x-ensemble: &ensemble",
        "  ZOO_SERVERS: >-",
        *(f"    {server_line(node)}" for node in nodes),
        *_entries("  ", {**shared, "ZOO_DATA_LOG_DIR": "/data"}),
        "",
        "services:",
    ]
    for node in nodes:
        node_variables = variables(blueprint.settings[node.sid]).items()
        own = {name: text for name, text in node_variables if shared.get(name) != text}
        lines += [
            f"  n{node.sid}:",
            "    <<: *server",
            f"    hostname: n{node.sid}",
            *ports(node),
            f'    volumes: ["n{node.sid}:/data"]',
            "    environment:",
            "      <<: *ensemble",
            *_entries("      ", {"ZOO_MY_ID": str(node.sid), **own}),
        ]
    volumes = [f"  n{node.sid}:" for node in nodes]
    return [*lines, "", *volume_comment, "volumes:", *volumes]


def variables(settings: Mapping[str, str]) -> dict[str, str]:
    """Convert zoo.cfg settings into the image's environment variables."""
    known = {VARIABLES[key]: text for key, text in settings.items() if key in VARIABLES}
    rest = [f"{key}={text}" for key, text in settings.items() if key not in VARIABLES]
    return {**known, "ZOO_CFG_EXTRA": " ".join(rest)} if rest else known


def server_line(node: Node) -> str:
    """Return a server's ZOO_SERVERS entry; all containers use the same ports."""
    role = "" if node.voter else ":observer"
    return f"server.{node.sid}=n{node.sid}:2888:3888{role};2181"


def _entries(indent: str, entries: Mapping[str, str]) -> list[str]:
    """Return variables as YAML, with JSON quoting and compose's $$ escape."""
    return [
        f"{indent}{name}: {json.dumps(text).replace('$', '$$')}"
        for name, text in entries.items()
    ]
