#!/usr/bin/env bash
# mysql_ha.rebuild with the transfer of the backups, its recording, and the saved plans of a rebuild and a recovery.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"

REBUILD=(mysql_ha.rebuild --target db3 --from db2)
is_rebuilt() {
  exits 0 "$1"
  add db1 more >/dev/null
  holds "it replicates" wait_until has_items db3 "$(items db1)"
  same "scripts that are left" "" "$(find "$LAB_HA_DIR"/db?/run -name 'opshost-mysql-seed*')"
  rm -rf "$LAB_HA_DIR"/db3/var/lib/mysql.rebuild-*
}

closed_port() {
  whole_cluster
  on db2 iptables --wait -A INPUT -p tcp --dport 4444 -j DROP
  long run --yes "${REBUILD[@]}"
  on db2 iptables --wait --flush
  exits 2 "a firewall"
  mentions "has not reached the port 4444 of db2"
  long resume last --yes
  is_rebuilt "the resume"
}

many_tables() {
  whole_cluster
  sql db1 "$(seq 1200 | sed 's/.*/CREATE TABLE app.t& (id INT PRIMARY KEY);/')"
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  on db2 sh -c 'echo "ulimit -Sn 256" >/root/.bashrc'
  long run --yes "${REBUILD[@]}"
  on db2 rm /root/.bashrc
  is_rebuilt "more tables than the login may open files"
}

as_planned() {
  long plan --yes --answers answers.json --save plan.json "$@"
  exits 10 "the plan"
  long run --yes --answers answers.json --as-planned plan.json "$@"
}

replayed() {
  whole_cluster
  long run --yes --record rebuild.rec "${REBUILD[@]}"
  is_rebuilt "the recorded run"
  cat >replay_test.lua <<END
local t = require "ops.test"
t.test("the recording", function(site)
  site:replay "rebuild.rec"
  site:run({ "mysql_ha.rebuild", target = "db3", from = "db2" }, { inventory = "hosts.ini", scripts = "." })
  t.equal(site:differences(), {})
end)
END
  long test replay_test.lua
  exits 0 "its replay"
}

planned_rebuild() {
  whole_cluster
  as_planned "${REBUILD[@]}"
  is_rebuilt "the saved plan of a rebuild"
}

planned_recovery() {
  backed_up
  as_planned mysql_ha.recover --target db3 --before "$D"
  is_recovered "the saved plan of a recovery" a,b,c
}

is_mariadb || run_cases planned_recovery
! is_mariadb || run_cases closed_port many_tables replayed planned_rebuild planned_recovery
