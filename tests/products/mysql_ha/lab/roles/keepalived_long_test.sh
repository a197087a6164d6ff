#!/usr/bin/env bash
# opshost: one version
# mysql_ha refuses a switchover whose address would not move.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/checks.sh"

# vrrp HOST PRIORITY LINES: starts keepalived with that configuration.
vrrp() {
  local etc=$LAB_HA_DIR/$1/etc
  mkdir -p "$etc/keepalived"
  cp /etc/init.d/keepalived "$etc/init.d"
  stop_vrrp "$1"
  printf '%s\n' 'vrrp_script fails {' 'script /bin/false' 'interval 1' '}' 'vrrp_instance VI {' "$3" 'interface eth0' \
    'virtual_router_id 51' "priority $2" 'advert_int 1' 'virtual_ipaddress {' 10.93.0.100/24 '}' '}' \
    >"$etc/keepalived/keepalived.conf"
  "$LAB_HA_ON" "$1" service keepalived start
}
is_stopped() { ! "$LAB_HA_ON" "$1" pgrep -x keepalived >/dev/null; }
stop_vrrp() {
  "$LAB_HA_ON" "$1" service keepalived stop
  wait_until is_stopped "$1"
}
holds_address() { "$LAB_HA_ON" "$1" ip -4 address | grep -F 10.93.0.100/ >/dev/null; }
STAYS=$'state BACKUP\nnopreempt'

fresh
site "$LOGIN, lossless = true, service = 'mysql', keepalived = true"
vrrp db1 150 'state MASTER'
wait_until holds_address db1
refuses "a candidate without keepalived" "db2 has no ssh or no /etc/keepalived/keepalived.conf" switchover --to db2
doctor_finds "keepalived on db2 differs"
vrrp db2 100 "$STAYS"
refuses "the address would return" "the address would return from db2 (priority 100) to db1" switchover --to db2
doctor_finds "keepalived on db2 differs: the address would return"

stop_vrrp db2
vrrp db1 150 "$STAYS"
wait_until holds_address db1
refuses "a stopped keepalived" "keepalived does not run on db2" switchover --to db2
vrrp db2 100 "$STAYS"$'\ntrack_script {\nfails\n}'
refuses "a script that fails" "on db2" switchover --to db2
holds "is named, or its effect" grep -qE 'script fails fails|state fault' "$TMPDIR/stderr"
vrrp db2 100 "$STAYS"
vrrp db3 120 "$STAYS"
refuses "a third host" "db3 (priority 120) would take the address" switchover --to db2
cat >obstacle.lua <<'END'
local group = require("mysql_ha.lib.group").open { "db1", "db2", "db3" }
for _, name in ipairs { "db2", "db3" } do
  print(name, require("mysql_ha.lib.clients").obstacle_to_failover(group, group:get "db1", group:get(name)))
end
END
long run --scripts . --inventory "$LAB_HA_INVENTORY" obstacle.lua
exits 0 "the check for a failover"
mentions $'db2\tdb3 (priority 120) would take the address'
mentions $'db3\tnil'
vrrp db3 50 "$STAYS"
mv "$LAB_HA_DIR"/db1/etc/keepalived/keepalived.{conf,away}
refuses "a holder that is not found" "no host that answers by ssh has 10.93.0.100" switchover --to db2
mv "$LAB_HA_DIR"/db1/etc/keepalived/keepalived.{away,conf}

ha switchover --to db2
exits 0 "a switchover"
holds "the address has moved" holds_address db2
"$LAB_COMMAND" mend
finish
