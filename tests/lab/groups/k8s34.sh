# Kubernetes 1.34 instead of the group `k8s`, with the same names and addresses.

# shellcheck source=k8s.sh
source "$LAB_SOURCE/groups/k8s.sh"

K8S_ARTEFACT="conda-kubernetes"
K8S_CONTROLLERS=https://127.0.0.1:$K8S_CONTROLLERS_PORT
K8S_CONTROLLERS_OPTIONS=(--bind-address 127.0.0.1 --secure-port "$K8S_CONTROLLERS_PORT")
K8S_WEBHOOK_VERSION=v1

group_summary() { echo "Kubernetes 1.34, as the group k8s"; }
group_obstacle() {
  have_artefact "$K8S_ARTEFACT" || command -v micromamba >/dev/null ||
    echo "micromamba is not installed, which fetches $K8S_ARTEFACT from conda-forge"
}
