"""A lab's Kubernetes objects: a StatefulSet and its supporting resources.

`labctl render kubernetes` writes them out; `labctl up --runtime kubernetes` creates
them, including each pod and PVC, as the StatefulSet's controller would. Pods are
numbered like the servers, so pod `quorumlab-default-2` is n2.
"""

from collections.abc import Iterable, Mapping
from typing import Any

from labctl.core.config.config_files import (
    CONTAINER_ADMIN,
    CONTAINER_CLIENT,
    CONTAINER_CONFIG,
    CONTAINER_ELECTION,
    CONTAINER_QUORUM,
    IMAGE,
    escape,
)
from labctl.core.config.topology import Topology

Object = dict[str, Any]

_UID = 1000  # the image's user
_HEALTH_COMMAND = ("python3", "-S", "-E", "/opt/quorumlab/node/image/quick_health.py")
_POD_INDEX_LABEL = "apps.kubernetes.io/pod-index"
INSTANCE_LABEL = "app.kubernetes.io/instance"  # the label that names the lab
_APP_LABEL = {"app.kubernetes.io/name": "quorumlab"}


def labels(lab: str = "") -> dict[str, str]:
    """Return the labels common to this lab's objects, or to those of any lab."""
    return {**_APP_LABEL, INSTANCE_LABEL: lab} if lab else dict(_APP_LABEL)


def config_map(topology: Topology, configs: Mapping[int, str]) -> Object:
    """Return the ConfigMap that holds each server's zoo.cfg."""
    data = {f"{sid}.cfg": text for sid, text in configs.items()}
    return {**_header(topology, "v1", "ConfigMap"), "data": data}


def peers(topology: Topology) -> Object:
    """Return the headless Service that gives every pod, ready or not, a DNS name."""
    ports = {"quorum": CONTAINER_QUORUM, "election": CONTAINER_ELECTION}
    service = _service(topology, "-peers", ports)
    service["spec"] |= {"clusterIP": "None", "publishNotReadyAddresses": True}
    return service


def clients(topology: Topology) -> Object:
    """Return the client Service, which routes to the ready pods."""
    return _service(topology, "", {"client": CONTAINER_CLIENT})


def disruption_budget(topology: Topology) -> Object:
    """Return the PodDisruptionBudget: one pod at a time, to keep a quorum."""
    spec = {"maxUnavailable": 1, "selector": {"matchLabels": labels(topology.lab)}}
    return {**_header(topology, "policy/v1", "PodDisruptionBudget"), "spec": spec}


def network_policy(topology: Topology) -> Object:
    """Return the policy that admits only peers and the namespace's clients."""
    selector = {"matchLabels": labels(topology.lab)}

    def ports(*port_numbers: int) -> list[Object]:
        return [{"protocol": "TCP", "port": number} for number in port_numbers]

    ingress = [
        {"from": [{"podSelector": {}}], "ports": ports(CONTAINER_CLIENT)},
        {
            "from": [{"podSelector": selector}],
            "ports": ports(CONTAINER_QUORUM, CONTAINER_ELECTION),
        },
    ]
    spec = {"podSelector": selector, "policyTypes": ["Ingress"], "ingress": ingress}
    return {**_header(topology, "networking.k8s.io/v1", "NetworkPolicy"), "spec": spec}


def stateful_set(topology: Topology) -> Object:
    """Return the StatefulSet manifest: one pod and one volume per server."""
    claim = {
        "metadata": {"name": "data", "labels": labels(topology.lab)},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        },
    }
    template = {"metadata": {"labels": labels(topology.lab)}, "spec": _pod(topology)}
    spec = {
        "serviceName": f"{topology.prefix}-peers",
        "replicas": len(topology.nodes),
        "ordinals": {"start": topology.sids[0]},
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": labels(topology.lab)},
        "template": template,
        "volumeClaimTemplates": [claim],
    }
    return {**_header(topology, "apps/v1", "StatefulSet"), "spec": spec}


def volume_claim(topology: Topology, sid: int) -> Object:
    """Return a server's PersistentVolumeClaim, as the StatefulSet would create it."""
    (claim,) = stateful_set(topology)["spec"]["volumeClaimTemplates"]
    claim["metadata"]["name"] += f"-{topology.prefix}-{sid}"
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **claim}


def pod_of(topology: Topology, sid: int) -> Object:
    """Return one server's pod, as the StatefulSet would make it."""
    servers = stateful_set(topology)["spec"]
    metadata = servers["template"]["metadata"]
    spec = servers["template"]["spec"]
    metadata["name"] = name = f"{topology.prefix}-{sid}"
    metadata["labels"][_POD_INDEX_LABEL] = str(sid)
    spec |= {"hostname": name, "subdomain": servers["serviceName"]}
    claim_reference = {"claimName": volume_claim(topology, sid)["metadata"]["name"]}
    spec["volumes"].append({"name": "data", "persistentVolumeClaim": claim_reference})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}


def avoiding(hosts: Iterable[str]) -> Object:
    """Return the affinity that keeps a pod off these hosts."""
    fields = [
        {"key": "metadata.name", "operator": "NotIn", "values": [host]}
        for host in sorted(hosts)
    ]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}


def zoo_cfg(topology: Topology, sid: int, settings: Mapping[str, str]) -> str:
    """Return one server's zoo.cfg: its settings, plus the Kubernetes addresses.

    Its own entry uses the bare pod name, which resolves before cluster DNS is ready.
    """
    name = topology.prefix
    local_settings = {"dataDir": "/data", "clientPort": CONTAINER_CLIENT}
    local_settings |= {"admin.serverPort": CONTAINER_ADMIN}
    local_settings |= {} if sid in topology.voters else {"peerType": "observer"}
    lines = [f"{key}={escape(value)}" for key, value in settings.items()]
    lines += [f"{key}={value}" for key, value in local_settings.items()]
    for node in topology.nodes:
        domain = "" if node.sid == sid else f".{name}-peers"
        host = f"{name}-{node.sid}{domain}"
        role = "" if node.voter else ":observer"
        lines.append(
            f"server.{node.sid}={host}:{CONTAINER_QUORUM}:{CONTAINER_ELECTION}{role}"
        )
    return "\n".join(lines) + "\n"


def _pod(topology: Topology) -> Object:
    spread_constraint = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": labels(topology.lab)},
    }
    return {
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,  # a Service `zoo` would set ZOO_PORT
        "topologySpreadConstraints": [spread_constraint],
        "securityContext": {
            "runAsNonRoot": True,
            **dict.fromkeys(("runAsUser", "runAsGroup", "fsGroup"), _UID),
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        "containers": [_container_spec()],
        "volumes": [{"name": "config", "configMap": {"name": topology.prefix}}],
    }


def _container_spec() -> Object:
    ports = {
        "client": CONTAINER_CLIENT,
        "quorum": CONTAINER_QUORUM,
        "election": CONTAINER_ELECTION,
    }
    index = f"metadata.labels['{_POD_INDEX_LABEL}']"
    config = {"name": "config", "mountPath": CONTAINER_CONFIG, "readOnly": True}
    return {
        "name": "zookeeper",
        "image": IMAGE,
        "env": [{"name": "ZOO_MY_ID", "valueFrom": {"fieldRef": {"fieldPath": index}}}],
        "ports": [{"name": n, "containerPort": port} for n, port in ports.items()],
        # Allow time to read the disk; waiting for a quorum is live but not ready.
        "startupProbe": _probe("alive", period_s=2, failures=300),
        "livenessProbe": _probe("alive", period_s=10, failures=6),
        "readinessProbe": _probe(period_s=5, failures=2),
        "resources": {
            "requests": {"cpu": "50m", "memory": "64Mi"},
            "limits": {"memory": "512Mi"},
        },
        "securityContext": {
            "allowPrivilegeEscalation": False,
            "readOnlyRootFilesystem": True,
            "capabilities": {"drop": ["ALL"]},
        },
        "volumeMounts": [
            {"name": "data", "mountPath": "/data"},
            {**config, "subPathExpr": "$(ZOO_MY_ID).cfg"},
        ],
    }


def _probe(*arguments: str, period_s: int, failures: int) -> Object:
    return {
        "exec": {"command": [*_HEALTH_COMMAND, *arguments]},
        "periodSeconds": period_s,
        "timeoutSeconds": 5,
        "failureThreshold": failures,
    }


def _service(topology: Topology, suffix: str, ports: Mapping[str, int]) -> Object:
    service = _header(topology, "v1", "Service")
    service["metadata"]["name"] += suffix
    port_specs = [{"name": name, "port": port} for name, port in ports.items()]
    return {**service, "spec": {"selector": labels(topology.lab), "ports": port_specs}}


def _header(topology: Topology, version: str, kind: str) -> Object:
    metadata = {"name": topology.prefix, "labels": labels(topology.lab)}
    return {"apiVersion": version, "kind": kind, "metadata": metadata}
