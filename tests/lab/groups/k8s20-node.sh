# A node for the group `k8s20` that runs pods: a kubelet of 1.20 on the engine of the group docker.

# shellcheck source=k8s20.sh
source "$LAB_SOURCE/groups/k8s20.sh"
# shellcheck source=../k8s/node.sh
source "$LAB_SOURCE/k8s/node.sh"

KUBELET_RUNTIME_OPTIONS=(--container-runtime docker --docker-endpoint "unix://$LAB_DIR/docker/docker.sock"
  --experimental-dockershim-root-directory "$LAB_DISK/kubelet/dockershim" --pod-infra-container-image "$K8S_PAUSE_IMAGE")
KUBELET_SETTINGS=("cgroupsPerQOS: false" "featureGates: {DevicePlugins: false}")
start_runtime() { :; }
isolate_kubelet() { :; }

group_summary() { echo "node 'worker' of Kubernetes 1.20, which runs pods with the engine of docker"; }
group_after() { echo docker k8s20; }

# The kubelet gives the containers of pods that are gone half a minute to end.
remove_pod_containers() {
  local containers
  mapfile -t containers < <(docker_in "$LAB_DIR/docker" ps -aq --filter "label=$LAB_POD_LABEL")
  ((${#containers[@]} == 0)) && return
  docker_in "$LAB_DIR/docker" rm -f -v "${containers[@]}"
  return 1
}
