#!/usr/bin/env bash
# Pod templates with further containers: a sidecar keeps the pod of a dead shard running, and an init container fails.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/fleet/lab/world.sh"
inventory 2
mv pod.yml plain.yml

# With a line without a value, as templates leave them.
sed "s#^  volumes:#    - {name: side, image: $LAB_K8S_IMAGE, command: [sleep, '1000']}\n  terminationGracePeriodSeconds: 1\n&#
  s#^spec:#metadata:\n  labels:\n&#" plain.yml >pod.yml
fresh
touch "$world/hold.h1"
begin run "${mark[@]}" "${on[@]}" --shards 1 --parallel 1
meanwhile has_marked h1
first=$(pod_of 1)
# The first process of a container takes SIGKILL only from outside. The pod's uid tells it from those of other labs.
uid=$(kubectl get pod "$first" -o 'jsonpath={.metadata.uid}')
for pid in $(pgrep -f '^/program/opshost shard wait'); do
  if grep -q "$uid" "/proc/$pid/mountinfo"; then kill -KILL "$pid"; fi
done
meanwhile sessions_are 1
rm "$world/hold.h1"
ends
exits 0 "a shard whose container has died beside a sidecar"
holds "goes on in another pod" test "$first" != "$(pod_of 1)"
are_marked "h1 h2"

sed "s#^  volumes:#  initContainers: [{name: setup, image: $LAB_K8S_IMAGE, command: ['false']}]\n&#" plain.yml >pod.yml
fresh
run run "${mark[@]}" "${on[@]}" --shards 1
exits 2 "an init container that fails"
holds "is named" grep -F 'setup: Error, exit code 1' "$TMPDIR/stderr"
finish
