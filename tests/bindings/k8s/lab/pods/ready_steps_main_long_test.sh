#!/usr/bin/env bash
# The steps on files in a pod, which shares a directory with the test.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

export KUBECONFIG=$LAB_K8S_KUBECONFIG
kube() { "$LAB_K8S_KUBECTL" --context admin -n default "$@" >/dev/null; }
kube apply -f - <<END
apiVersion: v1
kind: Pod
metadata: { name: box }
spec:
  nodeName: $LAB_K8S_WORKER
  terminationGracePeriodSeconds: 0
  volumes: [{ name: work, hostPath: { path: "$scratch" } }]
  containers:
    - { name: main, image: "$LAB_K8S_IMAGE", command: [sleep, "3000"], volumeMounts: [{ name: work, mountPath: "$scratch" }] }
END
kube wait --for condition=Ready --timeout 3m pod/box
place="require('k8s').connect { context = 'admin', namespace = 'default' }:pod('box')"
# Each command reads the pod's object first, which any planned change in the pod may alter.
is_exact=false
all_file_steps
keeps_promises files_are_right
copies_large_files
finish
