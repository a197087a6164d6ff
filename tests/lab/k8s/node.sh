# A node of any version that runs pods. Pods with images of the engine of the group docker are bound to it; logs, exec and
# port-forward work there.
#
# The group of a version sources that of its cluster first. It sets KUBELET_RUNTIME_OPTIONS and KUBELET_SETTINGS, and
# defines start_runtime, isolate_kubelet (called in the kubelet's mount namespace) and remove_pod_containers.

K8S_WORKER_ADDRESS=172.17.0.1 K8S_PAUSE_IMAGE=lab/pause:1

# shellcheck source=../lib/docker.sh
source "$LAB_SOURCE/lib/docker.sh"
# shellcheck source=../lib/images.sh
source "$LAB_SOURCE/lib/images.sh"

has_only_cgroup_v2() { [[ $(stat -fc %T /sys/fs/cgroup) == cgroup2fs ]]; }
has_controller() { grep -qw "$1" /sys/fs/cgroup/cgroup.controllers; }

# Without these the node gets ready, but no pod starts: the kubelet and runc write cpu.weight, memory.max and pids.max.
group_obstacle() {
  local controller missing=()
  has_only_cgroup_v2 || return 0
  for controller in cpu memory pids; do has_controller "$controller" || missing+=("$controller"); done
  ((${#missing[@]} == 0)) || echo "its kubelet needs cgroup v2 controllers that this machine lacks: ${missing[*]}"
}
unset -f group_serves group_break

# The first process of each pod. It ends when it is asked to, which keeps the end of a pod from taking ten seconds.
make_pause_image() {
  local tree
  tree=$(mktemp -d)
  busybox_tree "$tree"
  DOCKER_HOST=unix://$LAB_DIR/docker/docker.sock import_tree "$tree" "$K8S_PAUSE_IMAGE" 'ENV PATH=/bin' \
    "CMD [\"sh\", \"-c\", \"trap 'exit 0' TERM; while :; do sleep 3600 & wait; done\"]"
  rm -rf "$tree"
}

kubelet_conf() {
  cat <<CONF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $K8S_WORKER_ADDRESS
authentication: {anonymous: {enabled: false}, webhook: {enabled: false}, x509: {clientCAFile: $K8S_CERTIFICATES/ca.pem}}
authorization: {mode: AlwaysAllow}
tlsCertFile: $K8S_CERTIFICATES/worker.pem
tlsPrivateKeyFile: $K8S_CERTIFICATES/worker-key.pem
cgroupDriver: cgroupfs
enforceNodeAllocatable: []
failSwapOn: false
oomScoreAdj: 0
makeIPTablesUtilChains: false
evictionHard: {memory.available: 50Mi}
imageGCHighThresholdPercent: 100
containerLogMaxSize: 100Mi
nodeStatusUpdateFrequency: 3s
nodeStatusReportFrequency: 5m
volumePluginDir: $LAB_DIR/k8s/plugins
CONF
  printf '%s\n' "${KUBELET_SETTINGS[@]}"
}

# A kubelet sets these parameters of the kernel, also for the machine outside of the lab, unless they have its values.
declare -A KUBELET_SYSCTL=(
  [vm/overcommit_memory]=1 [vm/panic_on_oom]=0 [kernel/panic]=10 [kernel/panic_on_oops]=1
  [kernel/keys/root_maxkeys]=1000000 [kernel/keys/root_maxbytes]=25000000
)

# run_kubelet COMMAND...: in a mount namespace that shows these values.
run_kubelet() {
  local name file
  for name in "${!KUBELET_SYSCTL[@]}"; do
    file=$LAB_DIR/k8s/sysctl/$name
    mkdir -p "$(dirname "$file")"
    echo "${KUBELET_SYSCTL[$name]}" >"$file"
    mount --bind "$file" "/proc/sys/$name"
  done
  isolate_kubelet
  exec "$@"
}

# The volumes of pods are mounts that the engine has to see too, so this disk is shared between the namespaces.
make_kubelet_disk() {
  make_disk kubelet 1g "$LAB_DISK/kubelet"
  mount --make-shared "$LAB_DISK/kubelet"
}

start_kubelet() {
  local dir=$LAB_DIR/k8s disk=$LAB_DISK/kubelet
  kubelet_conf >"$dir/kubelet.yaml"
  client_conf worker >"$dir/kubelet.conf"
  start_daemon k8s-kubelet unshare --mount --propagation unchanged bash "$LAB_SOURCE/lib/group.sh" "${group:?}" run_kubelet \
    "$(artefact "$K8S_ARTEFACT")/bin/kubelet" --config "$dir/kubelet.yaml" --kubeconfig "$dir/kubelet.conf" \
    --hostname-override worker --node-ip "$K8S_WORKER_ADDRESS" --root-dir "$disk" --cert-dir "$disk/pki" \
    "${KUBELET_RUNTIME_OPTIONS[@]}"
}

# It is ready, and the controllers have seen it.
worker_is_ready() {
  k8s_get /api/v1/nodes/worker |
    jq -e '.spec.taints == null and any(.status.images[]?.names[]; endswith("lab/busybox:1")) and any(.status.conditions[]; .type == "Ready" and .status == "True")'
}
kubelet_answers() { curl -sf --max-time 5 http://127.0.0.1:10248/healthz; }

group_mend() {
  (($# == 0)) || die "the node is mended as a whole, not '$1' alone"
  wait_until "$LAB_WAIT" "removing the containers of pods" remove_pod_containers
}

group_up() {
  local kind
  make_pause_image
  make_kubelet_disk
  start_runtime
  start_kubelet
  wait_ready k8s-kubelet kubelet_answers
  await_ready k8s-kubelet worker_is_ready
  # So that "mend" keeps the node.
  for kind in minions csinodes; do k8s_store save "$LAB_DIR/k8s/objects.json" "/registry/$kind/worker"; done
  publish LAB_K8S_WORKER worker
  publish LAB_K8S_IMAGE lab/busybox:1
}
