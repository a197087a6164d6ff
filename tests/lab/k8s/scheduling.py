"""Which node can take a pod, and why not, in the words of the real scheduler."""

from __future__ import annotations

from collections.abc import Iterable

from api import Document

UNSCHEDULABLE = {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"}


def tolerates(pod: Document, taint: Document) -> bool:
    return any(
        tolerance.get("key") in (None, taint["key"])
        and (tolerance.get("operator") == "Exists" or tolerance.get("value", "") == taint.get("value", ""))
        and tolerance.get("effect") in (None, taint["effect"])
        for tolerance in pod["spec"].get("tolerations", [])
    )


def meets(requirement: Document, values: dict[str, str]) -> bool:
    value, wanted = values.get(requirement["key"]), requirement.get("values", [])
    return {
        "In": value in wanted,
        "NotIn": value not in wanted,
        "Exists": value is not None,
        "DoesNotExist": value is None,
    }[requirement["operator"]]


def is_selected(pod: Document, node: Document) -> bool:
    """Whether the node has what nodeSelector and required affinity ask for. DaemonSets name their nodes this way."""
    spec, metadata = pod["spec"], node["metadata"]
    labels, fields = metadata.get("labels", {}), {"metadata.name": metadata["name"]}
    if not spec.get("nodeSelector", {}).items() <= labels.items():
        return False
    affinity = spec.get("affinity", {}).get("nodeAffinity", {}).get("requiredDuringSchedulingIgnoredDuringExecution")
    return not affinity or any(
        all(meets(one, labels) for one in term.get("matchExpressions", []))
        and all(meets(one, fields) for one in term.get("matchFields", []))
        for term in affinity["nodeSelectorTerms"]
    )


def has_images(node: Document, pod: Document) -> bool:
    # containerd names images with their registry.
    names = {name.removeprefix("docker.io/") for image in node["status"].get("images", []) for name in image["names"]}
    return {container["image"] for container in pod["spec"]["containers"]} <= names


def is_crowded(pod: Document, node: Document, pods: Iterable[Document]) -> bool:
    """Whether the node has a pod that this one must not run beside (required anti-affinity by host name)."""
    affinity = pod["spec"].get("affinity", {}).get("podAntiAffinity", {})
    terms = affinity.get("requiredDuringSchedulingIgnoredDuringExecution", [])
    place = (node["metadata"]["name"], pod["metadata"]["namespace"])
    others = [other for other in pods if (other["spec"].get("nodeName"), other["metadata"]["namespace"]) == place]
    return any(
        all(meets(one, other["metadata"].get("labels", {})) for one in term["labelSelector"]["matchExpressions"])
        for term in terms
        for other in others
    )


def refusal(pod: Document, node: Document, pods: Iterable[Document]) -> str | None:
    """Why the node cannot take the pod; None: it can."""
    if not is_selected(pod, node):
        return "didn't match Pod's node affinity"
    if node["spec"].get("unschedulable") and not tolerates(pod, UNSCHEDULABLE):
        return "were unschedulable"
    for taint in node["spec"].get("taints", []):
        if taint["effect"] != "PreferNoSchedule" and not tolerates(pod, taint):
            return f"had taint {{{taint['key']}: {taint.get('value', '')}}}, that the pod didn't tolerate"
    if is_crowded(pod, node, pods):
        return "didn't match pod anti-affinity rules"
    return None
