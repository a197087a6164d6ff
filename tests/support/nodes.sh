# shellcheck shell=bash
# Sourced after cli.sh in a lab with the group `nodes`: writes the inventory hosts.ini of its three machines.
cat >hosts.ini <<INI
[site]
node1 ansible_host=$LAB_NODE1
node2 ansible_host=$LAB_NODE2
dk1 ansible_host=$LAB_DK1
[site:vars]
ansible_user=$LAB_NODES_SSH_USER
ansible_ssh_private_key_file=$LAB_NODES_SSH_KEY
ansible_ssh_common_args='-o UserKnownHostsFile=$LAB_NODES_KNOWN_HOSTS'
INI
export OPSHOST_STATE=$PWD/state no_proxy='*'
status=0

engine() { docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
# on MACHINE LINE: runs a shell line there, as root.
on() { engine exec -i "$1" sh -ec "$2"; }

# killed_after TEXT ARGUMENT...: runs opshost, and kills it once it has written a journal record that matches TEXT.
killed_after() {
  local seen pid
  seen=$(records "$1")
  "$OPSHOST" "${@:2}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  while [[ $(records "$1") == "$seen" ]] && kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
  status=0
  # shellcheck disable=SC2034  # for `exits`
  { kill -KILL "$pid" || true; wait "$pid"; } 2>/dev/null || status=$?
  exits 137 "killed after $1"
}
records() { cat "$OPSHOST_STATE"/runs/*/journal.jsonl 2>/dev/null | grep -c -- "$1" || true; }
