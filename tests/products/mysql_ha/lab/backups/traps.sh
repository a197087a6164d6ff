# shellcheck shell=bash
# What the tests of the traps share. Arguments of such a test name the cases to run.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"

# succeeds COMMAND...: of mysql_ha.
succeeds() { ha "$@" && exits 0 "$*"; }
# recovers ITEMS OPTION...
recovers() {
  recover "${@:2}"
  exits 0 "recover ${*:2}"
  same "the recovered rows" "$1" "$(items db3)"
}
# refuses TEXT OPTION...: and the spare is not touched.
refuses() {
  local before
  before=$(ls "$LAB_HA_DIR/db3/var/lib")
  recover "${@:2}"
  holds "recover ${*:2} fails" test "$status" != 0
  holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"
  same "the directories of the spare" "$before" "$(ls "$LAB_HA_DIR/db3/var/lib")"
  rm -rf state
}
json() { jq -r "$1" "$TMPDIR/stdout"; }
backup_names() { ls "$REPOSITORY/backups"; }
now() { sql db1 'SELECT UNIX_TIMESTAMP()'; }
is_after() { (($(date +%s) > $1)); }
# next_second: waits for it, and prints it.
next_second() { wait_until is_after "$(date +%s)" && date +%s; }
utc() { date -u -d "@$1" +%FT%TZ; }

has_one_log() {
  sql "$1" "PURGE BINARY LOGS TO '$(sql "$1" 'SHOW BINARY LOGS' | tail -n 1 | cut -f 1)'" 2>/dev/null
  [[ $(sql "$1" 'SHOW BINARY LOGS' | wc -l) == 1 ]]
}
purge() { sql "$1" 'FLUSH LOCAL BINARY LOGS' && wait_until has_one_log "$1"; }
answers() { sql "$1" 'DO 1' 2>/dev/null; }

# single_server OPTION...: db1 alone, with none of the options of a failover.
single_server() {
  sed -i '/^db2$/d' hosts.ini
  sed -i 's/lossless = true, //' site.lua
  sql db2 'STOP SLAVE; RESET SLAVE ALL'
  on db1 sh -c "sed -i -E '/^(loose.)?((super_)?read_only|log_bin|log_(slave|replica)_up|binlog_format|gtid_|rpl_semi)/d' \
    /etc/mysql/my.cnf \$(find /etc/mysql/conf.d -type f)"
  restart_with "$@"
}
restart_with() {
  printf '%s\n' '[mysqld]' "$@" >"$LAB_HA_DIR/db1/etc/mysql/conf.d/test.cnf"
  on db1 service mysql restart
}
# privately HOST STATEMENT: in the private server of the last recovery, with the command that it has printed.
privately() { follow "$1" 'my.cnf$' <<<"$2" | tail -n +2; }

before_each_case() { new_cluster; }
