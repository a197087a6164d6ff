# shellcheck shell=bash
# shellcheck disable=SC2034  # for the tests
# Sourced after site.sh by the tests of tianqing.stop and tianqing.start.

all_units="kubelet docker.socket docker mongodb27017 redis16379 redis16380 postgres25432 bm-elasticsearch bm-clickhouse"
# running: the units that run, a line for each machine.
running() {
  local machine
  for machine in app1 app2 app3 data1; do
    echo "$machine: $(on "$machine" "for unit in $all_units; do ! systemctl is-active --quiet \$unit || echo \$unit; done" | paste -sd ' ')"
  done
}
before=$(running)
stopped=$'app1: \napp2: \napp3: \ndata1: '
lab() { "$LAB_COMMAND" "$@" >/dev/null; }
# start_cluster: the cluster's servers after a kill of its API server, without which the others end.
start_cluster() {
  lab start k8s-api
  lab restart k8s-controllers
  lab restart k8s-nodes
}
