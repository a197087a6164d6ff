# shellcheck shell=bash
# Sourced after tests/support/cli.sh by the tests of fleets: a namespace, a template with which the lab's image runs the
# opshost under test, and a folder in whose file `log` each host leaves a line (procedures/mark.lua).
export KUBECONFIG=$LAB_K8S_KUBECONFIG OPSHOST_STATE=$PWD/state
namespace=fleet-$$
kubectl() { "$LAB_K8S_KUBECTL" --cache-dir "$TMPDIR/kubectl" -n "$namespace" "$@"; }
kubectl create namespace "$namespace" >/dev/null
wait_until kubectl get serviceaccount default >/dev/null 2>&1
world=$(mktemp -d "$(getent passwd "$LAB_SSH_KEY_USER" | cut -d: -f6)/world.XXXXXX")
chmod 777 "$world"
coordinator=
# The engine finds the files of a pod where its own mounts are.
mounted=$(mktemp -d "${LAB_K8S_KUBECONFIG%/*}/fleet.XXXXXX")
leave_world() {
  [[ -z $coordinator ]] || { kill -KILL "$coordinator"; wait "$coordinator" || true; }
  rm -rf "$world" "$mounted"
  kubectl delete --wait=false namespace "$namespace" >/dev/null 2>&1
}
trap leave_world EXIT
cp "$OPSHOST" "$mounted/opshost"
cp "$OPSHOST_SOURCE/tests/cli/fleet/lab/procedures/mark.lua" .

cat >pod.yml <<END
apiVersion: v1
kind: Pod
spec:
  hostNetwork: true
  containers:
    - name: shard
      image: $LAB_K8S_IMAGE
      command: [/program/opshost]
      volumeMounts:
        - {name: program, mountPath: /program, readOnly: true}
        - {name: usr, mountPath: /usr, readOnly: true}
        - {name: lib, mountPath: /lib, readOnly: true}
        - {name: lib64, mountPath: /lib64, readOnly: true}
  volumes:
    - {name: program, hostPath: {path: $mounted}}
    - {name: usr, hostPath: {path: /usr}}
    - {name: lib, hostPath: {path: /usr/lib}}
    - {name: lib64, hostPath: {path: /usr/lib64}}
END
grep -F '[127.9.0.1]' "$LAB_SSH_KNOWN_HOSTS" | sed 's/127\.9\.0\.1/127.9.*/' >known_hosts

# inventory COUNT: the hosts h1 to hCOUNT.
inventory() {
  printf 'all:\n  vars: {ansible_user: %s, ansible_port: %s, ansible_ssh_private_key_file: %s, known_hosts: %s}\n  hosts:\n' \
    "$LAB_SSH_KEY_USER" "$LAB_SSH_PORT" "$LAB_SSH_KEY" "$PWD/known_hosts"
  for ((i = 1; i <= $1; i++)); do echo "    h$i: {ansible_host: 127.9.$((i / 200)).$((i % 200 + 1))}"; done
} >hosts.yml

# shellcheck disable=SC2034  # for the tests
on=(--namespace "$namespace" --pod-template pod.yml --on k8s:admin)
# shellcheck disable=SC2034
mark=(mark.lua --inventory hosts.yml --hosts @all --world "$world")

fresh() {
  find "$world" -mindepth 1 -delete
  rm -rf "$OPSHOST_STATE"
  install -m 666 /dev/null "$world/log"
}
# marked [FILE]: its hosts in their order, on one line.
marked() { sort -V "$world/${1:-log}" | paste -sd ' '; }
has_marked() { grep -qx "$1" "$world/log"; }
are_marked() { same "the hosts in ${2:-log}" "$1" "$(marked "${2:-log}")"; }
has_no_job() { kubectl get jobs -o name >jobs.txt && [[ ! -s jobs.txt ]]; }
hide() {
  sed -Ei "s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s/opshost-RUN-[0-9a-z-]+/POD/g; s/$namespace/NS/g; s#$world#WORLD#g; s#$PWD/##g" \
    "$TMPDIR/stdout" "$TMPDIR/stderr"
}

# begin WORDS...: opshost in the background. ends: waits for it, for `exits`.
begin() {
  : >"$TMPDIR/stdout" 2>"$TMPDIR/stderr"  # before the caller can find the output of the previous command
  "${WITH_SIGINT[@]}" "$OPSHOST" "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  coordinator=$!
}
ends() {
  status=0
  # shellcheck disable=SC2034  # for exits
  { wait "$coordinator" || status=$?; } 2>/dev/null
  coordinator=
}
# meanwhile COMMAND...: waits for something that the fleet in the background brings about, as long as that runs.
meanwhile() {
  until "$@"; do
    kill -0 "$coordinator" || { cat "$TMPDIR/stderr" && return 1; }
    sleep 0.05
  done
}
# pod_of NUMBER: the pod in which that shard began last.
pod_of() {
  grep -h "\"fleet: the pod of shard $1\".*\"name\"" "$OPSHOST_STATE"/runs/*/journal.jsonl | tail -n 1 |
    sed -E 's/.*"name":"([^"]+)".*/\1/'
}
is_told_to_stop() { kubectl exec "$(pod_of "$1")" -- test -e /opshost-shard/state/stop 2>/dev/null; }
# sessions_are COUNT: shard 1 was resumed that often.
sessions_are() { [[ $(grep -c '"k":"session"' "$OPSHOST_STATE"/runs/*/shards/1/journal.jsonl) == "$1" ]]; }
