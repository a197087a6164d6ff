# shellcheck shell=bash
# Sourced by the tests of this folder. The cluster is db1 and db2 of the aged lab, and db3 is the spare.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"

REPOSITORY=$PWD/repository
# use_repository [LUA]: further settings of `backup`. With host = 'db2', $REPOSITORY shows that host's directory.
# shellcheck disable=SC2034,SC2120 # for the tests
use_repository() {
  local directory=$PWD/repository
  REPOSITORY=$directory
  [[ ${1:-} != *"host = 'db2'"* ]] || { directory=/srv/backups && REPOSITORY=$LAB_HA_DIR/db2/srv/backups; }
  settings "administrators = { 'admin', 'opshost' }, backup = { directory = '$directory', ${1:-} }"
}

ha() { long run "mysql_ha.$1" "${@:2}"; }
echo '{"the data of the spare": "replace it"}' >answers.json
recover() { long run --answers answers.json mysql_ha.recover --target db3 "$@"; }

items() { sql "$1" 'SELECT GROUP_CONCAT(text ORDER BY id) FROM app.item' 2>&1; }
has_items() { [[ $(items "$1") == "$2" ]]; }
# commit HOST STATEMENT: prints its GTID.
commit() {
  if is_mariadb; then sql "$1" "$2; SELECT @@last_gtid"; else
    sql "$1" "SET @before = @@GLOBAL.gtid_executed; $2; SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, @before)"
  fi
}
add() { commit "$1" "INSERT INTO app.item (text) VALUES ('$2')"; }

# whole_cluster: three members with the items a and b, no repository, and the least privileges that a backup asks for.
whole_cluster() {
  "$LAB_HA_RESET" --aged --short-timeouts
  rm -rf state repository "$LAB_HA_DIR"/db2/srv/backups "$LAB_HA_DIR"/db3/var/lib/mysql.recover-* "$LAB_HA_DIR"/db?/var/lib/opshost-*_{recovered,back}_*
  cp "$LAB_HA_AGED_INVENTORY" hosts.ini
  printf 'inventory = ["hosts.ini"]\nscripts = ["."]\n' >opshost.toml
  use_repository
  is_mariadb || ! is_mysql8 || sql db1 "GRANT BACKUP_ADMIN ON *.* TO opshost@'10.93.0.%';
    GRANT INSERT ON mysql.plugin TO opshost@'10.93.0.%'"
  # MySQL 5.7 has no clone, and the lab has no mariadb-backup for MariaDB 11.
  [[ $LAB_HA_VERSION != 5.7 && $LAB_HA_VERSION != 11.* ]] || allow_dumps
  sql db1 "CREATE TABLE app.item (id INT PRIMARY KEY AUTO_INCREMENT, text CHAR(20)); INSERT INTO app.item (text) VALUES ('a'), ('b')"
  wait_until has_items db2 a,b
  wait_until has_items db3 a,b
}
# new_cluster: the same, with db3 as the spare.
new_cluster() {
  whole_cluster
  sed -i 's/^\[mysql\]$/[mysql]\ndb1\ndb2\n[hosts]/; s/^\[mysql:vars\]/[hosts:vars]/' hosts.ini
  sql db3 'STOP SLAVE; RESET SLAVE ALL'
}
allow_dumps() { sql db1 "GRANT SELECT, SHOW VIEW, TRIGGER, LOCK TABLES ON *.* TO opshost@'10.93.0.%'"; }

# follow HOST PATTERN: runs the printed command for that host which has the pattern.
follow() {
  local command
  command=$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n "s/^.*  on $1: //p" | grep -m 1 -- "$2")
  # The client of MariaDB 11 wants TLS, which the lab has switched off.
  [[ $LAB_HA_VERSION != 11.* ]] || printf '[client]\nskip-ssl\n' >"$LAB_HA_DIR/$1/etc/mysql/conf.d/client.cnf"
  on "$1" sh -c "$command"
}

# backed_up: a new cluster whose backup has a and b, and whose archive adds c and d. $D is the GTID of d.
backed_up() {
  new_cluster
  ha backup
  exits 0 "backup"
  add db1 c >/dev/null
  # shellcheck disable=SC2034 # for the tests
  D=$(add db1 d)
  ha archive_logs
}
# is_recovered WHAT ITEMS
is_recovered() {
  exits 0 "$1"
  same "the rows and read_only of the spare" "$2 1" "$(items db3) $(sql db3 'SELECT @@read_only + 0')"
}
leftovers() { find "$LAB_HA_DIR/$1/var/lib" -maxdepth 2 -path '*/mysql.*-*' -printf '%P\n' | sort | paste -sd ' '; }

# start WORDS...: runs opshost in the background.
start() {
  "$OPSHOST" "$@" >started.log 2>&1 &
  started=$!
}
# meanwhile COMMAND...: waits for something that the started run brings about, as long as that runs.
meanwhile() {
  until "$@"; do
    kill -0 "$started" || { cat started.log && return 1; }
    sleep 0.02
  done
}
kill_started() { kill -KILL "$started" && { wait "$started" 2>/dev/null || true; }; }
# shellcheck disable=SC2016 # for the host's shell
crash() { on "$1" sh -c 'kill -KILL "$(cat /run/mysqld/mysqld.pid)"'; }

# run_cases FUNCTION...: or those that the test's arguments name.
ONLY=("$@")
before_each_case() { :; }
run_cases() {
  local case
  ((${#ONLY[@]} == 0)) || set -- "${ONLY[@]}"
  for case; do
    echo "== $case, at $SECONDS s"
    before_each_case
    "$case"
  done
  finish
}
