#!/usr/bin/env bash
# A single server, and what the timers do after a kill or with a full repository.
# shellcheck disable=SC2317  # run_cases calls the functions
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

one_server() {
  local method
  allow_dumps
  single_server "# no further options"
  for method in "" dump; do
    add db1 c >/dev/null
    succeeds backup ${method:+--method $method}
    mentions "changes after a backup cannot be recovered"
    succeeds recover --target db1 --into /var/lib --until latest
    same "the rows of the backup" "$(items db1)" "$(privately db1 'SELECT GROUP_CONCAT(text ORDER BY id) FROM app.item')"
    follow db1 shutdown
  done
  if is_mariadb; then restart_with log_bin=fresh; else restart_with gtid_mode=ON; fi
  succeeds doctor
  ha archive_logs
  exits 2 "logs cannot continue a backup that had none"
  succeeds backup
  add db1 d >/dev/null
  succeeds recover --target db1 --into /var/lib --before "$(commit db1 'DROP TABLE app.item')" --copy-back app.item
  follow db1 put-in-place
  follow db1 shutdown
  same "the table" a,b,c,c,d "$(items db1)"
  succeeds status
  "$LAB_COMMAND" mend
}

stopped_applier() {
  allow_dumps
  sql db1 "CREATE TABLE app.old (id INT PRIMARY KEY) ENGINE = MyISAM"
  add db1 c >/dev/null
  wait_until has_items db2 a,b,c
  killed_in "the applier is stopped/copy" run mysql_ha.backup --method dump
  holds "the kill leaves the applier stopped" has_field db2 Slave_SQL_Running No
  succeeds backup --method dump
  holds "the next backup starts it" has_field db2 Slave_SQL_Running Yes
  killed_in "the applier is stopped/copy" run mysql_ha.backup --method dump
  sql db2 'STOP SLAVE SQL_THREAD'
  succeeds archive_logs
  holds "the stop of an operator stays" has_field db2 Slave_SQL_Running No
}

# The words of a unit in examples/site, for this lab.
words_of() { sed -n 's/--target spare/--target db2/; s/^ExecStart=opshost //p' "$OPSHOST_SOURCE"/examples/site/*/"$1".service; }

# All units share one state directory. heal/heal_main_long_test.sh kills a call of heal, which needs a restarted primary.
timers() {
  local killed unit words
  succeeds backup
  for killed in mysql-backup:copy mysql-restore-test:replay mysql-archive-logs:; do
    add db1 "${killed%:*}" >/dev/null
    read -ra words < <(words_of "${killed%:*}")
    if [[ -n ${killed#*:} ]]; then
      killed_in "${killed#*:}" "${words[@]}"
    else
      OPSHOST_KILL_AT=3 long "${words[@]}" 2>/dev/null
      exits 137 "$killed is killed"
    fi
    wait_until flock -n "$REPOSITORY/backup.lock" true
    for unit in "$OPSHOST_SOURCE"/examples/site/*/*.service; do
      read -ra words < <(words_of "$(basename "$unit" .service)")
      long "${words[@]}"
      exits 0 "${unit##*/} after a killed ${killed%:*}"
    done
  done
}

killed_test() {
  succeeds backup
  succeeds status --prometheus
  holds "no test has passed" grep -q '^mysql_ha_restore_test_passed.* 0$' "$TMPDIR/stdout"
  succeeds recover --target db2 --into /var/lib --until latest
  cat "$TMPDIR/stdout" "$TMPDIR/stderr" >kept.log
  killed_in replay run mysql_ha.restore_test --target db2 --into /var/lib
  long run --if-locked replace mysql_ha.restore_test --target db2 --into /var/lib
  exits 0 "the next test"
  cp kept.log "$TMPDIR/stdout"
  same "the kept recovery still answers" 2 "$(privately db2 'SELECT COUNT(*) FROM app.item')"
  follow db2 shutdown
  same "leftovers" "" "$(leftovers db2)"
}

full_repository() {
  on db2 sh -c 'mkdir -p /srv/backups && mount -t tmpfs -o size=1g backups /srv/backups'
  use_repository "host = 'db2'"
  for _ in 1 2 3 4; do succeeds backup; done
  on db2 sh -c 'cat /dev/zero >/srv/backups/filler' 2>/dev/null && not_ok "the disk is not full"
  add db1 c >/dev/null
  ha archive_logs
  exits 2 "archive_logs on a full disk"
  ha status
  exits 2 "status after that"
  mentions "archive the binary logs has failed"
  ha backup
  exits 5 "a backup while nothing has expired"
  use_repository "host = 'db2', keep = '1s'"
  succeeds backup
  succeeds archive_logs
  succeeds status
  on db2 umount /srv/backups
}

saved_plan() {
  long plan --save plan.json mysql_ha.backup
  long run --as-planned plan.json
  exits 5 "a backup with a saved plan"
  mentions "without --as-planned"
  mentions "has changed nothing"
  holds "the repository is not touched" test ! -e "$REPOSITORY"
  succeeds backup
  allow_dumps
  use_repository "host = 'db2'"
  long plan mysql_ha.backup --method dump
  exits 10 "the plan of a dump, which uploads a file that only the run writes"
}

run_cases saved_plan one_server stopped_applier timers killed_test full_repository
