#!/usr/bin/env bash
# examples/procedures/zookeeper_restart.lua on an ensemble of three machines: killed, resumed and rolled back.
# shellcheck disable=SC2016  # lines for the shells of the machines
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

source "$OPSHOST_SOURCE/tests/lab/lib/zookeeper.sh"
declare -A address=([node1]=$LAB_NODE1 [node2]=$LAB_NODE2 [dk1]=$LAB_DK1)
names=(node1 node2 dk1)
trap 'for name in "${names[@]}"; do on "$name" "systemctl stop zookeeper"; done' EXIT
for id in 1 2 3; do
  name=${names[id - 1]}
  {
    zookeeper_common_conf
    printf '%s\n' dataDir=/tmp/zk clientPort=2181
    printf 'server.%d=%s:2888:3888\n' 1 "$LAB_NODE1" 2 "$LAB_NODE2" 3 "$LAB_DK1"
  } | on "$name" "cat >/etc/zookeeper/conf/zoo.cfg; rm -rf /tmp/zk; mkdir /tmp/zk; echo $id >/tmp/zk/myid"
  # Each stop logs its time, and how many servers serve at that moment.
  echo "echo \$(date +%s%N) $name:\$(for a in ${address[*]}; do printf srvr | nc -w 20 \$a 2181; done | grep -c Mode:) >>/tmp/zk/stops" |
    on "$name" 'cat >/tmp/zk/log-stop; touch /tmp/zk/stops'
  printf '%s\n' '[Service]' "ExecStart=${ZOOKEEPER_JVM[*]} /etc/zookeeper/conf/zoo.cfg" 'ExecStop=sh /tmp/zk/log-stop' \
    SuccessExitStatus=143 | on "$name" 'cat >/etc/systemd/system/zookeeper.service; systemctl daemon-reload; systemctl start zookeeper'
done
ask() { on "$1" "printf $2 | nc -w 20 127.0.0.1 2181" || true; }
leader() { for name in "${names[@]}"; do [[ $(ask "$name" srvr) != *leader* ]] || echo "$name"; done; }
stops() { for name in "${names[@]}"; do on "$name" 'cat /tmp/zk/stops; : >/tmp/zk/stops'; done | sort | cut -d' ' -f2; }
limits() { for name in "${names[@]}"; do ask "$name" conf; done | sed -n 's/^maxClientCnxns=//p' | xargs; }
await_ensemble() {
  long eval "require('ops').wait_until(function()
    return require('zk').ensemble('$LAB_NODE1,$LAB_NODE2,$LAB_DK1').serving == 3 end, { timeout = '3m' })"
  exits 0 "all servers serve"
}
restart=(--inventory hosts.ini "$OPSHOST_SOURCE/examples/procedures/zookeeper_restart.lua" --hosts @site)

await_ensemble
last=$(leader)
killed_after '"k":"intent"' run "${restart[@]}"
long resume last
exits 0 "a restart is resumed"
same "each stopped once while all served, the leader last" \
  "$(printf '%s:3\n' "${names[@]}" | grep -v "$last"; echo "$last:3")" "$(stops)"

long plan --save plan.json "${restart[@]}" --set maxClientCnxns=77
exits 10 "the plan of a setting"
killed_after '"k":"acted".*/restart' run --as-planned plan.json "${restart[@]}" --set maxClientCnxns=77
long resume last
exits 0 "resumed"
same "the servers' limits" "77 77 77" "$(limits)"
order=$(stops)
same "serving at each stop" "3 3 3" "$(cut -d: -f2 <<<"$order" | xargs)"

on "${order%%:*}" 'systemctl stop zookeeper; : >/tmp/zk/stops'
long resume --rollback last
holds "no rollback while another server is down" grep -q procedure.guard "$TMPDIR/stderr"
on "${order%%:*}" 'systemctl start zookeeper'
await_ensemble
long resume --rollback last
exits 0 "rolled back"
same "the servers' limits" "0 0 0" "$(limits)"
same "serving at each stop" "3 3 3" "$(stops | cut -d: -f2 | xargs)"

# A follower begins a new log after a restart. Without the log before that one, it still serves from its memory.
last=$(leader)
follower=$(printf '%s\n' "${names[@]}" | grep -v "$last" | sed -n 1p)
write() {
  long eval "require('zk').connect { hosts = '${address[$follower]}' }:create('$1', '')"
  exits 0 "a write"
}
write /first
log=$(on "$follower" 'ls -t /tmp/zk/version-2/log.* | head -n 1; systemctl restart zookeeper; : >/tmp/zk/stops')
await_ensemble
write /second
on "$follower" "rm $log"
long run "${restart[@]}"
holds "a hole in the logs is refused" grep -q "$follower would start from damaged files" "$TMPDIR/stderr"
same "stops" "" "$(stops)"
finish
