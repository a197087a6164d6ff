#!/usr/bin/env bash
# A change of the Redis primary stops, and clients write to the old primary. The resume loses none of their keys.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/shell_habits/lab/incident.sh"

redis() { on "$1" "redis-cli ${*:2}" | tr -d '\r'; }
role() { redis "$1" role | sed -n 1p; }
has_keys() { [[ $(redis "$1" dbsize) == "$2" ]]; }
write_keys() {
  same "acknowledged writes" "$2" "$(seq -f "set $1%g value" "$2" | redis node1 | grep -c OK)"
}

new_pair() {
  local name
  for name in node1 node2; do
    on "$name" 'systemctl stop redis-server; rm -f /var/lib/redis/* /usr/local/bin/redis-cli
      cat >/etc/redis/redis.conf; systemctl start redis-server' <<'END'
dir /var/lib/redis
protected-mode no
repl-diskless-sync-delay 0
END
  done
  redis node2 replicaof "$LAB_NODE1" 6379
  write_keys early 3
  eventually has_keys node2 3
}

install_on_nodes redis
trap 'on node1 "systemctl stop redis-server"; on node2 "systemctl stop redis-server"' EXIT

echo "== The promotion fails, and the replica loses its link."
new_pair
fail_once node2 redis-cli 'replicaof*'
failing_run redis.lua --from node1 --to node2
redis node1 acl setuser default -psync -sync
redis node1 client kill type replica
write_keys late 100
follow resume retry
asks continue
same "the roles while the replica is behind" "master slave" "$(role node1) $(role node2)"
# SYNC stays forbidden: a replica that falls back to that old command does not learn the offset.
redis node1 acl setuser default +psync
[[ $(role node2) == master ]] || eventually has_keys node2 103
follow resume retry
exits 0 "the resume after the replica has caught up"
same "the roles at the end" "slave master" "$(role node1) $(role node2)"
same "the keys of the new primary" 103 "$(redis node2 dbsize)"

echo "== The demotion fails, and the old primary takes writes again."
new_pair
fail_once node1 redis-cli 'replicaof*'
failing_run redis.lua --from node1 --to node2
write_keys late 100
follow resume retry
asks continue
same "the role and the keys of the old primary" "master 103" "$(role node1) $(redis node1 dbsize)"
finish
