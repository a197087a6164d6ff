# shellcheck shell=bash
# An operator who knows one address, and from there runs only what opshost prints. An application writes all the time.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/sites.sh"
# Dumps need the clients of the servers' version.
is_mariadb || PATH=$LAB_HA_DIR/db1/opt/mysql/current/bin:$PATH

# The answers that --yes does not give.
cat >answers.json <<'END'
{ "privileges": "revoke", "read-only replicas": "make read-only", "read-only boot": "configure", "filters": "remove",
  "GTID consistency": "enforce", "keepalived": "nopreempt", "restart of the primary": "switch over" }
END

# Until its replicas are read-only, the application knows only its primary.
start_client() {
  echo "${vip:-${proxy:-$LAB_HA_DB1}}" >targets
  : >acknowledged
  "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/adopt/client.py" &
  client=$!
  trap 'rm -f targets; wait "$client" || true' EXIT
  holds "the application writes" can_write
}
client_tries_all() { [[ -n $vip$proxy ]] || { each address_of >targets.new && mv targets.new targets; }; }
has_more_than() { (($(wc -l <acknowledged) > $1)); }
can_write() { wait_until has_more_than "$(wc -l <acknowledged)"; }
lost_on() { comm -23 <(sort acknowledged) <(q "$1" 'SELECT id FROM app.t' | sort); }
has_all() { [[ -z $(lost_on "$1") ]]; }
catches_up() { wait_until is "$1" "SELECT COUNT(*) FROM app.t WHERE id = $(tail -n 1 acknowledged)" 1; }
# stop_client HOST...: these get each acknowledged write.
stop_client() {
  rm targets && wait "$client"
  for host; do holds "$host has all $(wc -l <acknowledged) acknowledged writes" wait_until has_all "$host"; done
}

discover() {
  long run mysql_ha.discover "$LAB_HA_DB1" "${login[@]}" "${with_ssh[@]}" --write .
  exits 0 "discover"
}
# The first command in the last output, from the line that matches the pattern on.
# shellcheck disable=SC2016 # Markdown's quotes
printed_command() { cat "$TMPDIR"/std{out,err} | sed -n "/$1/,\$p" | grep -oP '`opshost \K[^`]*' | head -n 1; }
# obey WORDS: runs a printed command.
obey() {
  local words
  read -ra words <<<"$1"
  followed+="${followed:+, }${words[1]#mysql_ha.}"
  long "${words[@]}" --yes --answers answers.json
  echo "        opshost $1: exit code $status"
  [[ $status == [02] ]] || { cat "$TMPDIR"/std{out,err} && return 1; }
}

# Follows the first advice of the doctor until it confirms everything. `followed` lists what that took.
satisfy_doctor() {
  local grants command
  followed=
  for _ in 1 2 3 4 5 6; do
    long run mysql_ha.doctor
    [[ $status != 0 ]] || return 0
    grants=$(sed -n '/^Not confirmed/,$p' "$TMPDIR/stdout" | grep -E '^- [a-z ]* on db1 ' | grep -oP 'GRANT [^;]* TO \S*[^;\s]' | sort -u || true)
    command=$(printed_command '^Not confirmed' || true)
    if [[ -n $grants ]]; then
      followed+="${followed:+, }GRANT"
      "$LAB_HA_SQL" db1 "${grants//$'\n'/; }"
    elif [[ -z $command ]] || ! obey "$command"; then
      break
    fi
    [[ $(writers) == *' '* ]] || client_tries_all
  done
  cat "$TMPDIR"/std{out,err}
  echo "the advice has not led to a supported cluster: $followed" && return 1
}

# switch_over WORDS...
switch_over() {
  local old
  old=$(writers)
  long "$@" --yes
  exits 0 "opshost $*"
  holds "the one writable server is not $old" grep -qxP "(?!$old)db." <<<"$(writers)"
  holds "the application writes again" can_write
  [[ -z $vip ]] || holds "the address has moved" holds_address "$(writers)"
}

# adopts COMMANDS [HOST...]: from `discover`, these commands lead to a switchover and back. The hosts, by default all, get all writes.
adopts() {
  local first words
  discover
  same "what follows" "run mysql_ha.doctor" "$(printed_command '^Next')"
  start_client
  satisfy_doctor
  same "the commands" "$1" "$followed"
  shift
  read -ra words < <(printed_command '^Next')
  client_tries_all
  first=$(writers)
  switch_over run "${words[@]:1}"
  switch_over run mysql_ha.switchover --to "$first"
  stop_client "${@:-${hosts[@]}}"
  long run mysql_ha.status
  exits 0 "the status at the end"
}

prepare() { long run mysql_ha.prepare --yes --answers answers.json "$@"; }
# refused WHAT TEXT [ARGUMENT...]: before its first change.
refused() {
  rm -rf "$OPSHOST_STATE"
  prepare "${@:3}"
  exits 5 "$1"
  mentions "$2"
  same "changes" 0 "$(changes)"
}
# setting LUA: adds to the settings that discover has written.
setting() { sed -i "s/^  settings = { mysql_ha = {/& $1,/" site.lua; }

# picture HOST: all that prepare may change.
picture() {
  local account
  q "$1" "SHOW GLOBAL VARIABLES WHERE Variable_name REGEXP
    '^(log_bin|log_slave_updates|gtid_(strict_)?mode|enforce_gtid.*|.*read_only|rpl_semi.*|sync_binlog)$'"
  q "$1" "SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) FROM mysql.user ORDER BY 1" |
    while read -r account; do echo "SHOW GRANTS FOR $account;"; done | xargs -0 "$LAB_HA_SQL" "$1"
  replica_status "$1" 'Using_Gtid|Auto_Position|(Slave|Replica)_(IO|SQL)_Running'
  (cd "$LAB_HA_DIR/$1/etc" && find mysql keepalived -type f | sort | xargs tail -n +1)
}

# The manual has the grants and the options that prepare makes, in the block after this comment.
documented() { sed -n "/^<!-- $1 -->$/,/^\`\`\`$/p" "$OPSHOST_SOURCE/docs/reference/libraries/mysql_ha.md" | sed '1,2d;$d'; }
# The privileges of an account on each object, sorted.
privileges_of() { sed -nE 's/^GRANT (.*[^ ]) +ON ([^ ]*) TO .*/\2,\1/p' | tr -d '`' | awk -F ' *, *' '{ for (i = 2; i <= NF; i++) print $1, $i }' | sort; }
# works_with_least_privileges: the account of --account does a switchover and back.
works_with_least_privileges() {
  local first
  same "the grants" "$(documented "$LAB_HA_PRODUCT grants" | tr -d '\n' | tr ';' '\n' | privileges_of)" \
    "$(q db2 "SHOW GRANTS FOR opshost@'10.93.0.%'; SHOW GRANTS FOR repl" | privileges_of)"
  sed -i 's/^mysql_user=.*/mysql_user=opshost/; s/^mysql_password=.*/mysql_password=env:MYSQL_OPSHOST_PASSWORD/' hosts.ini
  long run mysql_ha.doctor
  exits 0 "the doctor, with the least privileges"
  client_tries_all
  first=$(writers)
  switch_over run mysql_ha.switchover
  switch_over run mysql_ha.switchover --to "$first"
}

# Kills prepare once before each record of its journal and after each change, and resumes it. The application writes after each.
# KILL_STEP=40 is a quick form, which kills each process at its 40th point.
killed_at_each_point() {
  local words=(run mysql_ha.prepare) kills=0 points=$TMPDIR/points how=OPSHOST_KILL_NEW=$TMPDIR/points
  [[ -z ${KILL_STEP:-} ]] || how=OPSHOST_KILL_AT=$KILL_STEP
  rm -rf "$OPSHOST_STATE"
  touch "$points"
  while true; do
    status=0
    { env "$how" "$OPSHOST" "${words[@]}" --yes --answers answers.json >"$TMPDIR/stdout" 2>"$TMPDIR/stderr"; } 2>/dev/null || status=$?
    ((status == 137)) || break
    kills=$((kills + 1))
    can_write || { echo "no write after the kill $kills, at $(tail -n 1 "$points")" && return 1; }
    # A kill just after the same record adds little to the one before the next record.
    tail -n 1 "$points" | sed -n 's/^journal.before_write\(.*\)/journal.written\1\njournal.synced\1/p' >"$TMPDIR/similar"
    cat "$TMPDIR/similar" >>"$points"
    if grep -qs '"k":"start".*"crc"' "$OPSHOST_STATE"/runs/*/journal.jsonl; then words=(resume last); else rm -rf "$OPSHOST_STATE"; fi
  done
  holds "it was killed $kills times" test "$kills" -gt 10
  same "the run" "done" "$("$OPSHOST" runs --json | jq -r '.[].state')"
  ((failures == 0)) || { cat "$TMPDIR/stderr" && return 1; }
}
starts_of() { grep -c 'd: ready for connections' "$LAB_HA_DIR/$1/var/log/mysql/error.log"; }
