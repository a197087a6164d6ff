#!/bin/bash
# The group k8s-node: pods that really run, and nothing of a kubelet that stays on the machine.
set -euo pipefail
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
trap '"$LAB" down >/dev/null' EXIT

# The parameters that a kubelet would set, and the folders that it would create.
kubelet_traces() {
  sysctl vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops
  find /var/lib /usr/libexec /etc -maxdepth 1 '(' -name '*kube*' -o -name dockershim -o -name cni ')'
}

prepared "$("$TESTS/../k8s/default-artefact")" k8s-pki engine pki

# obstacle_with CONTROLLERS: the group's obstacle on a machine that has only cgroup v2, with these controllers. Without a
# cgroup namespace, the mount would reset the options of the machine's own hierarchy.
obstacle_with() {
  unshare --mount --cgroup --propagation private bash -euo pipefail -c '
    umount -R /sys/fs/cgroup
    mount -t cgroup2 none /sys/fs/cgroup
    mount -t tmpfs none /run
    echo "$2" >/run/controllers
    mount --bind /run/controllers /sys/fs/cgroup/cgroup.controllers
    bash "$1/../lib/group.sh" k8s-node group_obstacle' obstacle_with "$TESTS" "$1"
}
obstacle=$(obstacle_with "cpuset io memory")
check "cgroup v2: missing controllers are named" \
  test "$obstacle" = "its kubelet needs cgroup v2 controllers that this machine lacks: cpu pids"
obstacle=$(obstacle_with "cpuset cpu io memory hugetlb pids rdma misc")
check "cgroup v2: no obstacle with the controllers of Debian 12" test -z "$obstacle"

STATE_BEFORE=$(machine_state)
traces_before=$(kubelet_traces)
up k8s-node
remember_lab

K='export HOME=$LAB_DIR/k8s
  k() { "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" "$@"; }
  d() { timeout 60 docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }'
check_k() { check_sh "$1" "$K
  $2"; }

check_k "pods with images of the engine run, others are still pretended" '
  k run web --image "$LAB_K8S_IMAGE" -- sh -c "mkdir /www && echo hello >/www/index.html && httpd -p 80 -h /www && echo started && sleep 1000"
  k run other --image other:1
  k wait --for condition=Ready pod/web pod/other --timeout 60s
  [[ $(k get pod web -o "jsonpath={.spec.nodeName}") == "$LAB_K8S_WORKER" ]]
  [[ $(k get pod other -o "jsonpath={.spec.nodeName}") == node* ]]'
check_k "exec: output, input and exit code" '
  [[ $(echo in | k exec -i web -- cat) == in ]]
  code=0; k exec web -- sh -c "exit 3" || code=$?
  ((code == 3))'
check_k "logs" '[[ $(k logs web) == started ]]'
check_k "port-forward" '
  coproc exec "$LAB_K8S_KUBECTL" --kubeconfig "$LAB_K8S_KUBECONFIG" port-forward pod/web :80
  read -r line <&${COPROC[0]}
  [[ $line =~ 127.0.0.1:([0-9]+) ]]
  [[ $(curl -s --max-time 10 "http://127.0.0.1:${BASH_REMATCH[1]}/") == hello ]]
  kill $COPROC_PID'
check_k "secrets are mounted into pods" 'k exec web -- test -s /var/run/secrets/kubernetes.io/serviceaccount/token'
check_k "mend: no pod, no container, and the node is ready" '
  d run -d --name left "$LAB_K8S_IMAGE" sleep 1000
  $LAB_COMMAND mend
  if [[ $LAB_K8S_VERSION != v1.20.* ]]; then
    tasks=$(ctr --address "$LAB_DIR/k8s/containerd.sock" --namespace k8s.io tasks list)
    [[ $tasks != *RUNNING* ]]
  fi
  [[ -z $(d ps -aq) && -z $(k get pods -A -o name) ]]
  k wait --for condition=Ready "node/$LAB_K8S_WORKER" --timeout 30s'
check "lab down" "$LAB" down
check_nothing_left "afterwards"
check "afterwards: parameters of the kernel and folders as before" test "$(kubelet_traces)" = "$traces_before"
finish
