"""Reads what the API server says of a pod."""

from labctl.core.runtimes.kubernetes.manifests import Object


def uid_of(resource: Object) -> str:
    """Return the id that tells an object from an earlier one of its name."""
    return str(resource["metadata"]["uid"])


def container_of(pod: Object) -> Object:
    """Return the specification of a pod's only container."""
    container: Object = pod["spec"]["containers"][0]
    return container


def state_of(pod: Object) -> Object:
    """Return a pod's container state (running, waiting, terminated); {} if none."""
    statuses = pod.get("status", {}).get("containerStatuses") or [{}]
    return statuses[0].get("state") or {}


def exit_info(pod: Object) -> Object | None:
    """Return a pod's termination state; None if it has not terminated."""
    status = pod.get("status", {})
    has_finished = status.get("phase") in ("Succeeded", "Failed")
    return state_of(pod).get("terminated") or (status if has_finished else None)


def waiting_reason(pod: Object) -> str:
    """Return why a pod does not run yet, as far as the cluster says."""
    waiting = state_of(pod).get("waiting", {})
    conditions = pod.get("status", {}).get("conditions") or ()
    unmet = [c.get("message", "") for c in conditions if c["status"] == "False"]
    reasons = [waiting.get("message"), *unmet, waiting.get("reason")]
    return next(filter(None, reasons), "?")


def host_of(pod: Object) -> str:
    """Return the name of a pod's host; "" until it is scheduled."""
    return str(pod.get("spec", {}).get("nodeName", ""))


def has_started(pod: Object) -> bool:
    """Return whether a pod's container runs, or has run."""
    return "running" in state_of(pod) or exit_info(pod) is not None


def scheduling_obstacle(pod: Object) -> str:
    """Return why the scheduler has found no host for a pod, or ""."""
    for condition in pod.get("status", {}).get("conditions") or ():
        if condition.get("reason") == "Unschedulable":
            # Further sentences say that evicting other pods would not help.
            return str(condition.get("message", "?")).partition(". ")[0]
    return ""
