# Kubernetes 1.34, from conda-forge.

# shellcheck source=../k8s/cluster.sh
source "$LAB_SOURCE/k8s/cluster.sh"

K8S_ARTEFACT="conda-kubernetes"
# WatchList needs progress requests, which the etcd of Debian 12 does not support. With it, a watch without a
# resourceVersion fails with "Too large resource version".
K8S_API_OPTIONS=(--feature-gates WatchList=false)
K8S_CONTROLLERS=https://127.0.0.1:$K8S_CONTROLLERS_PORT
K8S_CONTROLLERS_OPTIONS=(--bind-address 127.0.0.1 --secure-port "$K8S_CONTROLLERS_PORT")

group_summary() { cluster_summary 1.34; }
group_obstacle() {
  have_artefact "$K8S_ARTEFACT" || command -v micromamba >/dev/null ||
    echo "micromamba is not installed, which fetches $K8S_ARTEFACT from conda-forge"
}

# Since 1.22 the API rejects a new webhook with side effects, but an upgraded cluster keeps those that it has. So the
# configuration is written directly to etcd.
register_webhooks() {
  webhook_configuration | jq '{apiVersion: "admissionregistration.k8s.io/v1", kind: "ValidatingWebhookConfiguration"} + .' |
    k8s_store put /registry/validatingwebhookconfigurations/lab
}
