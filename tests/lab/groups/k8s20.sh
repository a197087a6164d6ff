# Kubernetes 1.20, built from Debian's source package.

# shellcheck source=../k8s/cluster.sh
source "$LAB_SOURCE/k8s/cluster.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

K8S_ARTEFACT="suite-bookworm-kubernetes"
K8S_API_OPTIONS=()
K8S_CONTROLLERS=http://127.0.0.1:$K8S_CONTROLLERS_PORT
K8S_CONTROLLERS_OPTIONS=(--address 127.0.0.1 --port "$K8S_CONTROLLERS_PORT" --secure-port 0)

group_summary() { cluster_summary 1.20; }
group_obstacle() { suite_obstacle "$K8S_ARTEFACT"; }

# Only v1beta1 accepts a webhook with side effects.
register_webhooks() {
  webhook_configuration | k8s_post /apis/admissionregistration.k8s.io/v1beta1/validatingwebhookconfigurations
}
