#!/usr/bin/env bash
# mysql_ha.discover on other topologies and logins, and what it refuses.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh
rm site.lua
ADMIN=(--user admin --password env:LAB_HA_ADMIN_PASSWORD)
SSH=(--ssh-user root --ssh-key "$LAB_HA_DIR/key" --known-hosts "$LAB_HA_DIR/known_hosts")

discover() { run run mysql_ha.discover "$@"; }
shown() { grep -E '^db[0-9] address' "$TMPDIR/stdout" | cut -d' ' -f1,2 | xargs; }
tree() { sed -E '/^$/,$d; s/  (writable|read-only).*//' "$TMPDIR/stdout"; }
is_silent_about() { ! grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }
follow() {
  q "$1" "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '$2'; START SLAVE"
  wait_until has_received "$1" "$3"
}
# restart HOST OPTION...
restart() {
  printf '%s\n' '[mysqld]' "${@:2}" >"$LAB_HA_DIR/$1/etc/mysql/conf.d/test.cnf"
  "$LAB_HA_ON" "$1" service mysql restart >/dev/null
}
ALL="db1 address=10.93.0.11 db2 address=10.93.0.12 db3 address=10.93.0.13"

discover 10.93.0.11 "${ADMIN[@]}"
exits 0 "without --write"
same "files" "" "$(find . -name hosts.ini)"
# shellcheck disable=SC2016 # the backticks are text
read -ra next < <(sed -n 's/^Next: `opshost \(.*\)`$/\1/p' "$TMPDIR/stdout")
run "${next[@]}"
exits 0 "the printed command"
holds "no password is shown" is_silent_about lab-admin
rm mysql-cluster/hosts.ini
echo mine >mysql-cluster/site.lua
run "${next[@]}"
exits 2 "a file exists"
mentions "- mysql-cluster/site.lua exists, so nothing was written. Give --write another directory"
same "the files" "opshost.toml site.lua mine" "$(cd mysql-cluster && echo * "$(cat site.lua)")"

WRONG=not-this discover 10.93.0.11 --user admin --password env:WRONG --write wrong
exits 2 "a wrong password"
mentions "Access denied for user 'admin'"
mentions "Check the login: --user, and --password, --login-path or --socket"
holds "nothing is written" test ! -e wrong
for words in "10.93.0.11 --password hunter2" "10.93.0.11 -phunter2" admin:hunter2@10.93.0.11 "10.93.0.11 --pass=hunter2" \
  "10.93.0.11 --var ansible_become_password=hunter2"; do
  read -ra words <<<"$words"
  discover "${words[@]}"
  exits 1 "a password on the command line"
  holds "it is not repeated" is_silent_about hunter2
done

discover 10.93.0.12 --user root --socket /run/mysqld/mysqld.sock "${SSH[@]}" --write socket
exits 0 "root by the socket"
run run --project socket/opshost.toml mysql_ha.status
exits 0 "status by the socket"
# opshost logs in as root here, so the lab's admin is a further account that could write in spite of read_only.
sed -i 's/settings = { mysql_ha = {/& administrators = { "admin" },/' socket/site.lua
MYSQL_REPLICATION_PASSWORD=lab-repl run run --project socket/opshost.toml mysql_ha.switchover --to db2
exits 0 "a switchover in that project"
fresh
rm site.lua

if ! is_mariadb; then
  # It reads the password from its terminal, and from stdin only if it has none.
  echo lab-admin | setsid "$LAB_HA_DIR/db1/opt/mysql/current/bin/mysql_config_editor" set -G ops -u admin -p 2>/dev/null
  discover db3 --login-path ops --write path
  exits 0 "a login path"
  run run --project path/opshost.toml mysql_ha.status
  exits 0 "status with it"
fi

q db1 "CREATE USER few IDENTIFIED BY 'few-rights'; GRANT $(is_mariadb && echo 'SLAVE MONITOR' || echo REPLICATION CLIENT) ON *.* TO few" 2>/dev/null
(umask 077 && printf '%s\n' '[client]' user=few password=few-rights >few.cnf)
discover 10.93.0.11 --defaults-file few.cnf
exits 2 "an account that sees no replicas"
mentions "- the replicas of db1 are unknown, because the account may not list them; grant it PROCESS"
q db1 'GRANT PROCESS ON *.* TO few'
wait_until is db2 "SELECT Process_priv FROM mysql.user WHERE user = 'few'" Y
wait_until is db3 "SELECT Process_priv FROM mysql.user WHERE user = 'few'" Y
discover 10.93.0.11 --defaults-file few.cnf --write few
exits 0 "an account with PROCESS"
same "the servers" "$ALL" "$(shown)"
(cd few && sed -i '/^db3/d' hosts.ini)
run run --project few/opshost.toml mysql_ha.status
mentions "Not listed: 10.93.0.13 replicates from db1."

for host in db2 db3; do restart "$host" report_host= && wait_until has_received "$host" db1; done
discover 10.93.0.11 "${ADMIN[@]}"
exits 0 "without report_host"
same "the servers" "$ALL" "$(shown)"

on_replica db3 "SET sql_log_bin = 0; ALTER USER admin ACCOUNT LOCK"
discover 10.93.0.11 "${ADMIN[@]}" --write lacking
exits 2 "a replica that cannot be queried"
mentions "- the replica of db1 with server_id 3 was not found (10.93.0.13:3306: "
mentions "Repair that, or add its address to the command. To leave it out, add --skip 3"
holds "nothing is written" test ! -e lacking
discover 10.93.0.11 "${ADMIN[@]}" --skip 3
exits 0 "it is left out"
same "the servers" "${ALL% db3*}" "$(shown)"
on_replica db3 "SET sql_log_bin = 0; ALTER USER admin ACCOUNT UNLOCK"

follow db3 db2 db2
discover 10.93.0.11 "${ADMIN[@]}"
exits 0 "a chain with a host name"
same "the servers" "${ALL/10.93.0.12/db2}" "$(shown)"
mentions "db3 address=10.93.0.13 mysql_source=db2"
same "the tree" $'db1\n└─ db2\n   └─ db3' "$(tree)"

q db1 "CHANGE MASTER TO MASTER_HOST = '10.93.0.12', MASTER_USER = 'admin', MASTER_PASSWORD = 'lab-admin',
  MASTER_LOG_FILE = '$(q db2 'SHOW BINARY LOGS' | tail -n 1 | cut -f1)', MASTER_LOG_POS = $(binlog_end db2)
  $(is_mariadb || [[ $LAB_HA_VERSION == 5.7 ]] || echo ', MASTER_SSL = 1'); START SLAVE"
wait_until has_received db1 db2
discover 10.93.0.13 "${ADMIN[@]}"
exits 0 "a two-way pair, by file and position"
same "the tree" $'db1\n└─ db2\n   └─ db3' "$(tree)"
mentions ", replicates from db2"
mentions "- The replicas use the accounts admin, repl. opshost attaches them with the first."

crash db2
wait_until is_deaf db3
discover 10.93.0.13 "${ADMIN[@]}"
exits 2 "a source that is down"
mentions "- the source db2:3306 of db3 was not found (db2:3306: "

if is_mariadb; then
  q db3 'STOP SLAVE; RESET SLAVE ALL'
  restart db3 version=10.5.9-MariaDB
  discover 10.93.0.13 "${ADMIN[@]}"
  exits 2 "an old version"
  mentions "- db3 runs 10.5.9-MariaDB, which is too old; upgrade it to 10.11 or newer"
fi
if [[ $LAB_HA_VERSION == 10.11 ]]; then
  restart db3 wsrep_on=ON wsrep_provider=/usr/lib/galera/libgalera_smm.so wsrep_cluster_address=gcomm:// \
    wsrep_provider_options=gcache.size=4M wsrep_node_address=10.93.0.13
  discover 10.93.0.13 "${ADMIN[@]}"
  exits 2 "Galera"
  mentions "- db3 is a member of a Galera cluster, which mysql_ha does not operate"
fi

finish
