# A cluster of any version: etcd, the API server and the controllers. No scheduler, kubelet or container runs: nodes.py
# stands for them.
#
# The group of a version sets K8S_ARTEFACT, K8S_API_OPTIONS, K8S_CONTROLLERS (their URL) and K8S_CONTROLLERS_OPTIONS,
# and defines group_obstacle and register_webhooks.

K8S_SERVER=https://127.0.0.1:16443 K8S_FRONT=https://127.0.0.1:16444 K8S_WEBHOOK=https://127.0.0.1:16445
K8S_ETCD=http://127.0.0.1:12379 K8S_CONTROLLERS_PORT=16252
K8S_NODES=(node1 node2 node3)

# shellcheck source=kubeconfig.sh
source "$LAB_SOURCE/k8s/kubeconfig.sh"
# shellcheck source=faults.sh
source "$LAB_SOURCE/k8s/faults.sh"

cluster_summary() { echo "Kubernetes $1 API server $K8S_SERVER, with controllers and ${#K8S_NODES[@]} nodes that run no containers"; }
group_after() { :; }
group_artefacts() { echo "$K8S_ARTEFACT" k8s-pki; }
group_serves() { echo "k8s: Kubernetes $(k8s_version | tr -d v)"; }

# k8s_get PATH, k8s_post PATH <DOCUMENT: the answer. The audit log leaves out this user.
k8s_request() {
  curl -sS --fail --max-time 10 --cacert "$K8S_CERTIFICATES/ca.pem" -H "Authorization: Bearer $K8S_PROBE_TOKEN" "$K8S_SERVER$1" "${@:2}"
}
k8s_get() { k8s_request "$1"; }
k8s_post() { k8s_request "$1" -H "Content-Type: application/json" --data-binary @-; }
k8s_version() { k8s_get /version | jq -r .gitVersion; }

k8s_store() { python3 -B "$LAB_SOURCE/k8s/store.py" "$K8S_ETCD" "$@"; }

start_etcd() {
  make_disk k8s-etcd 1g "$LAB_DISK/k8s"
  # A transaction has an operation for each object that "mend" deletes.
  start_daemon k8s-etcd etcd --data-dir "$LAB_DISK/k8s/etcd" --unsafe-no-fsync --log-level error --max-txn-ops 100000 \
    --max-request-bytes 100000000 --listen-client-urls "$K8S_ETCD" --advertise-client-urls "$K8S_ETCD" \
    --listen-peer-urls http://127.0.0.1:12380 --initial-advertise-peer-urls http://127.0.0.1:12380 \
    --initial-cluster default=http://127.0.0.1:12380
}

# At SIGTERM the server waits for watches as long as for a request, by default a minute.
start_api_server() {
  local dir=$LAB_DIR/k8s pki=$K8S_CERTIFICATES
  user_tokens >"$dir/tokens.csv"
  # The server appends to a log that exists, so that "mend" may empty it.
  : >"$dir/audit.log"
  start_daemon k8s-api "$(artefact "$K8S_ARTEFACT")/bin/kube-apiserver" --etcd-servers "$K8S_ETCD" \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "${K8S_SERVER##*:}" \
    --tls-cert-file "$pki/server.pem" --tls-private-key-file "$pki/server-key.pem" --client-ca-file "$pki/ca.pem" \
    --token-auth-file "$dir/tokens.csv" --authorization-mode Node,RBAC --allow-privileged \
    --service-cluster-ip-range 10.96.0.0/16 --endpoint-reconciler-type none \
    --service-account-issuer https://kubernetes.default.svc --service-account-key-file "$pki/accounts-key.pem" \
    --service-account-signing-key-file "$pki/accounts-key.pem" \
    --kubelet-client-certificate "$pki/admin.pem" --kubelet-client-key "$pki/admin-key.pem" \
    --kubelet-preferred-address-types InternalIP --request-timeout 20s \
    --audit-policy-file "$LAB_SOURCE/k8s/audit.yaml" --audit-log-path "$dir/audit.log" "${K8S_API_OPTIONS[@]}"
}

# client_conf NAME: a kubeconfig for a program of the cluster, with the certificate of this name.
client_conf() {
  cat <<CONF
apiVersion: v1
kind: Config
current-context: lab
contexts: [{name: lab, context: {cluster: lab, user: lab}}]
clusters: [{name: lab, cluster: {server: "$K8S_SERVER", certificate-authority: "$K8S_CERTIFICATES/ca.pem"}}]
users: [{name: lab, user: {client-certificate: "$K8S_CERTIFICATES/$1.pem", client-key: "$K8S_CERTIFICATES/$1-key.pem"}}]
CONF
}

# after_api_server COMMAND...: the controllers end if the API server does not answer within ten seconds.
after_api_server() {
  until k8s_get /readyz; do sleep 0.2; done
  exec "$@"
}

start_controllers() {
  local pki=$K8S_CERTIFICATES dir=$LAB_DIR/k8s
  client_conf controllers >"$dir/controllers.conf"
  start_daemon k8s-controllers bash "$LAB_SOURCE/lib/group.sh" "${group:?}" after_api_server \
    "$(artefact "$K8S_ARTEFACT")/bin/kube-controller-manager" --kubeconfig "$dir/controllers.conf" --leader-elect=false \
    "${K8S_CONTROLLERS_OPTIONS[@]}" --flex-volume-plugin-dir "$dir/plugins" \
    --use-service-account-credentials --service-account-private-key-file "$pki/accounts-key.pem" \
    --root-ca-file "$pki/ca.pem" --cluster-signing-cert-file "$pki/ca.pem" --cluster-signing-key-file "$pki/ca-key.pem"
}

start_nodes() {
  local pki=$K8S_CERTIFICATES
  start_daemon k8s-nodes python3 -B "$LAB_SOURCE/k8s/nodes.py" "$K8S_SERVER" "$pki/ca.pem" "$pki/nodes.pem" \
    "$pki/nodes-key.pem" "${K8S_NODES[@]}"
}

# The front breaks answers as its file of rules says; see front.py.
start_front() {
  local dir=$LAB_DIR/k8s pki=$K8S_CERTIFICATES
  : >"$dir/front.rules"
  : >"$dir/front.log"
  start_daemon k8s-front python3 -B "$LAB_SOURCE/k8s/front.py" "${K8S_FRONT##*:}" "$K8S_SERVER" "$pki/ca.pem" \
    "$pki/server.pem" "$pki/server-key.pem" "$dir/front.rules" "$dir/front.log"
}

start_webhook() {
  start_daemon k8s-webhook python3 -B "$LAB_SOURCE/k8s/webhook.py" "${K8S_WEBHOOK##*:}" "$K8S_CERTIFICATES/server.pem" \
    "$K8S_CERTIFICATES/server-key.pem"
}

# The webhooks see only objects with their name in the label lab.test/webhook.
webhook_configuration() {
  jq -n --arg ca "$(inline ca)" --arg address "$K8S_WEBHOOK" '
    {metadata: {name: "lab"}, webhooks: [["side-effects", "Some"], ["refuses", "None"], ["warns", "None"]] | map(
      . as [$name, $effects] | {
        name: "\($name).lab.test", sideEffects: $effects, admissionReviewVersions: ["v1"],
        clientConfig: {url: "\($address)/\($name)", caBundle: $ca},
        objectSelector: {matchLabels: {"lab.test/webhook": $name}},
        rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: ["CREATE", "UPDATE"]}]
      })}'
}

make_plugin_folder() {
  mkdir "$LAB_DIR/k8s/plugin"
  cp "$K8S_CERTIFICATES/admin.pem" "$LAB_DIR/k8s/plugin/cert.pem"
  cp "$K8S_CERTIFICATES/admin-key.pem" "$LAB_DIR/k8s/plugin/key.pem"
  : >"$LAB_DIR/k8s/plugin/calls"
}

# Where they speak TLS, they have signed their own certificate.
controllers_run() { curl -sf --insecure --max-time 5 "$K8S_CONTROLLERS/healthz"; }

# The controllers take the taint off a new node that is ready.
nodes_are_ready() { k8s_get /api/v1/nodes | jq -e --argjson count "${#K8S_NODES[@]}" '[.items[] | select(.spec.taints == null)] | length >= $count'; }
# What the controllers make for a new cluster: an account for pods, before 1.24 with a token, and the rights of the role
# "view".
cluster_is_complete() {
  k8s_get /api/v1/namespaces/default/serviceaccounts/default |
    jq -e --arg version "$(k8s_version)" '(.secrets | length > 0) or ($version | split(".")[1] | tonumber >= 24)' &&
    k8s_get /apis/rbac.authorization.k8s.io/v1/clusterroles/view | jq -e '.rules | length > 0'
}

group_break() { if (($#)); then break_k8s "$1"; else list_k8s_faults; fi; }

# Restores the objects of the cluster, removes the rules of the front, and empties the logs that tests read.
group_mend() {
  local dir=$LAB_DIR/k8s file
  if (($#)); then
    mend_k8s "$1"
    return
  fi
  k8s_store restore "$dir/objects.json"
  for file in audit.log front.rules front.log plugin/calls; do : >"$dir/$file"; done
}

group_up() {
  local dir=$LAB_DIR/k8s
  mkdir -p "$dir"
  cp -a "$(artefact k8s-pki)" "$K8S_CERTIFICATES"
  start_etcd
  wait_ready k8s-etcd curl -sf --max-time 5 "$K8S_ETCD/health"
  start_api_server
  start_controllers
  start_nodes
  start_front
  start_webhook
  make_plugin_folder
  wait_ready k8s-front port_open 127.0.0.1 "${K8S_FRONT##*:}"
  wait_ready k8s-webhook port_open 127.0.0.1 "${K8S_WEBHOOK##*:}"
  wait_ready k8s-api k8s_get /readyz
  wait_ready k8s-controllers controllers_run
  # Not nodes_are_ready: after a restart, tests may have changed them.
  wait_ready k8s-nodes daemon_alive k8s-nodes
  await_ready k8s-nodes nodes_are_ready
  wait_until "$LAB_WAIT" "the accounts and roles of the cluster" cluster_is_complete
  k8s_post /apis/rbac.authorization.k8s.io/v1/clusterrolebindings <<'JSON'
{"metadata": {"name": "lab-viewers"}, "subjects": [{"kind": "Group", "name": "lab:viewers"}], "roleRef": {"kind": "ClusterRole", "name": "view"}}
JSON
  register_webhooks
  k8s_store save "$dir/objects.json"
  kubeconfig >"$dir/kubeconfig"
  plugin_kubeconfig >"$dir/plugin-kubeconfig"

  publish LAB_K8S_GROUP "${group:?}"
  publish LAB_K8S_SERVER "$K8S_SERVER"
  publish LAB_K8S_VERSION "$(k8s_version)"
  publish LAB_K8S_KUBECONFIG "$dir/kubeconfig"
  publish LAB_K8S_KUBECTL "$(artefact "$K8S_ARTEFACT")/bin/kubectl"
  publish LAB_K8S_CA "$K8S_CERTIFICATES/ca.pem"
  publish LAB_K8S_OTHER_CA "$K8S_CERTIFICATES/other-ca.pem"
  publish LAB_K8S_CLIENT_CERT "$K8S_CERTIFICATES/admin.pem"
  publish LAB_K8S_CLIENT_KEY "$K8S_CERTIFICATES/admin-key.pem"
  publish LAB_K8S_TOKEN "$K8S_TOKEN"
  publish LAB_K8S_VIEWER_TOKEN "$K8S_VIEWER_TOKEN"
  publish LAB_K8S_NOBODY_TOKEN "$K8S_NOBODY_TOKEN"
  publish LAB_K8S_NODES "${K8S_NODES[*]}"
  publish LAB_K8S_AUDIT_LOG "$dir/audit.log"
  publish LAB_K8S_FRONT "$K8S_FRONT"
  publish LAB_K8S_FRONT_RULES "$dir/front.rules"
  publish LAB_K8S_FRONT_LOG "$dir/front.log"
  publish LAB_K8S_PLUGIN_KUBECONFIG "$dir/plugin-kubeconfig"
  publish LAB_K8S_PLUGIN_CALLS "$dir/plugin/calls"
}
