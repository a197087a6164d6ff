#!/usr/bin/env bash
# After an abandoned mysql_ha.rebuild, the printed commands lead to healthy replicas with the primary's rows.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"

# Runs the first command, other than a status, that the last run has printed.
follow() {
  local words
  # shellcheck disable=SC2016 # backticks of the message
  read -ra words < <(cat "$TMPDIR"/std{out,err} | grep -oP '`opshost \Krun mysql_ha\.(?!status)[^`]*' | head -n 1)
  long "${words[@]}" --yes
}
abandon() {
  run abandon last --reason test
  exits 0 "the abandon"
}

# The rebuild of db2 is printed while db3 acknowledges, and is started when db3 no longer does.
diverge
locally db2 "SET sql_log_bin = 1; DELETE FROM app.item WHERE id = 2; FLUSH LOCAL BINARY LOGS"
sql db2 "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY"
run run --yes mysql_ha.rejoin --target db2
mentions "\`opshost run mysql_ha.rebuild --target db2\`"
killed_in "new data/restore" run --yes mysql_ha.rebuild --target db3 --method dump
abandon
run run --yes mysql_ha.rebuild --target db2
exits 5 "the rebuild of the last acknowledging replica"
mentions "To avoid that, first repair another replica; \`opshost run mysql_ha.status\` names the command"
run run mysql_ha.status
follow
exits 0 "the first command of the status"
mentions "db3 is seeded from db1"
long run --yes mysql_ha.rebuild --target db2
exits 0 "the printed rebuild, without a stall"
is_rebuilt "after both rebuilds"
[[ $METHOD == mariadb-backup ]] || { finish; exit; }

# The files of a primary have the position at which it was promoted. From there, the UPDATE would be applied twice.
diverge
run run mysql_ha.switchover --to db2
exits 0 "a primary that was a replica"
sql db2 "SET binlog_format = MIXED; UPDATE app.item SET text = CONCAT(text, '+')"
killed_in start run --yes mysql_ha.rebuild --target db3 --from db2
abandon
on db3 service mysql start
run run mysql_ha.status
follow
exits 0 "the command for a copy without its position"
same "the marker" "" "$(marker db3)"
is_healthy "after a copy without its position" db2

"$LAB_HA_RESET" --aged --short-timeouts
rm -rf state
sed -i "s|$LAB_HA_INVENTORY|$LAB_HA_AGED_INVENTORY|" opshost.toml
run plan --yes --save plan.json mysql_ha.rebuild --target db3 --from db1
long run --yes --as-planned plan.json mysql_ha.rebuild --target db3 --from db1
exits 0 "a planned copy of the primary, with the account of prepare"
same "its marker" "" "$(marker db3)"
finish
