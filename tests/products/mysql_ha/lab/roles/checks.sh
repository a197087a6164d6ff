# shellcheck shell=bash
# Sourced by the tests of what a switchover and the doctor check.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

# as_app HOST [OPTION...]: the client, with the account of the application.
as_app() {
  /usr/bin/mariadb --no-defaults --skip-ssl --batch --skip-column-names --skip-reconnect -h "10.93.0.1${1#db}" -uapp \
    -p"$LAB_HA_APP_PASSWORD" "${@:2}" app
}
# begin_session, send STATEMENTS, end_session: one session of the application on db1. Its output is in `session`.
begin_session() {
  rm -f statements && mkfifo statements
  as_app db1 --force --unbuffered <statements >session 2>&1 &
  client=$!
  exec 7>statements
}
send() {
  sent=$((${sent:-0} + 1))
  printf '%s;\nsystem echo sent %s\n' "$1" "$sent" >&7
  wait_until grep -qx "sent $sent" session
}
end_session() {
  exec 7>&-
  wait "$client" || true
}
# begin_switchover ARGUMENT...: returns when its read_only waits for a lock. end_switchover sets `status`.
begin_switchover() {
  { ha switchover "$@" && exit "$status"; } 7>&- &
  switchover=$!
  wait_until is db1 "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SET GLOBAL %read_only = ON'" 1
}
end_switchover() {
  status=0
  wait "$switchover" || status=$?
}
has_applied() {
  local position='SELECT @@GLOBAL.gtid_executed'
  ! is_mariadb || position='SELECT @@gtid_binlog_pos'
  is "$1" "$position" "$(q "$2" "$position")"
}
# replicated STATEMENTS [PRIMARY]
replicated() {
  "$LAB_HA_SQL" "${2:-db1}" "$1"
  for host in db1 db2 db3; do wait_until has_applied "$host" "${2:-db1}"; done
}
# printed PATTERN: the statements that the last command has named, one a line.
printed() { cat "$TMPDIR/stdout" "$TMPDIR/stderr" | grep -oE "$1" | sort -u | sed 's/$/;/'; }
# doctor_finds TEXT...
doctor_finds() {
  ha doctor
  exits 2 "the doctor"
  for text; do mentions "$text"; done
}
