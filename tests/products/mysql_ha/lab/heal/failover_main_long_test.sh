#!/usr/bin/env bash
# mysql_ha.heal fails over under the ZooKeeper lock, with the inventory and the site of its command line.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

fresh
cat >site.lua <<END
return {
  settings = { mysql_ha = { $LOGIN, lossless = true, service = "mysql", zookeeper = "$LAB_ZK_CONNECT",
    heal = { failover = true }, times = { query = "3s" } } },
  hooks = { ["mysql_ha.move_clients"] = function() end },
  on_finish = function(run) require("local").append_file("reports", run.procedure .. " " .. run.state .. "\n") end,
}
END
ha status
exits 2 "a watcher that has never polled"
mentions "no unattended failover would start, because mysql_ha.heal has not polled these servers."
ha doctor
exits 2 "the doctor of that watcher"
mentions "- unattended differs: mysql_ha.heal has not polled these servers."
q db3 "SET GLOBAL time_zone = '+08:00'"
ha heal
exits 0 "a poll"
same "its runs" 0 "$("$OPSHOST" runs --json | jq length)"
ha status
exits 0 "the status after it"
mentions "Warning: if the host of db1 died, no unattended failover would start, because only a person could fence db1"
ha doctor
exits 0 "the doctor after it"
mentions "An unattended failover would start if db1 died now. If its host died too, none would"

primary_dies
long plan --scripts . --inventory "$LAB_HA_INVENTORY" mysql_ha.heal
exits 10 "a plan"
same "writable" "" "$(writers)"
ha heal
exits 0 "a crash"
serves db2 1 db3
ha heal
ha status
mentions "no unattended failover would start, because "
q db3 "SET GLOBAL time_zone = SYSTEM"
ha rejoin --target db1
exits 0 "the rejoin"

crash db2
wait_until is_deaf db1
wait_until is_deaf db3
ha heal
exits 0 "the next crash"
serves db1 1 db3
same "the reports" "failover done rejoin done failover done" "$(sed 's/^mysql_ha.//' reports | xargs)"
chmod a+x "$LAB_HA_DIR"/db2/etc/init.d/mysql
finish
