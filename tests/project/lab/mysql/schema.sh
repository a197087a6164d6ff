# shellcheck shell=bash
# Sourced by the tests of examples/runbooks/schema.lua. The server's own client writes the rows, and judges the result.
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
cp "$OPSHOST_SOURCE/examples/runbooks/schema.lua" .

client() {
  MYSQL_TEST_LOGIN_FILE=/dev/null mysql --no-defaults --socket "${SOCKET-$LAB_MYSQL_PRIMARY_SOCKET}" --user root -NB "$@"
}
sql() { client --database online --execute "$1"; }
on_replica() { SOCKET=$LAB_MYSQL_REPLICA_SOCKET "$@"; }

client --execute "CREATE DATABASE online; CREATE USER dba IDENTIFIED BY 'of-the-lab'; GRANT ALL ON *.* TO dba"
clean_up() { client --execute "DROP DATABASE online; DROP USER dba"; }
trap clean_up EXIT

(umask 077 && printf '[client]\nuser = dba\npassword = of-the-lab\n' >dba.cnf)
cat >hosts.ini <<END
db1 address=$LAB_MYSQL_HOST mysql_port=$LAB_MYSQL_PRIMARY_PORT mysql_defaults_file=$PWD/dba.cnf
db2 address=$LAB_MYSQL_HOST mysql_port=$LAB_MYSQL_REPLICA_PORT mysql_defaults_file=$PWD/dba.cnf
END
# shellcheck disable=SC2034  # for the tests
readonly SCHEMA=(--inventory hosts.ini schema.lua --host db1 --replicas db2 --database online)

has_on_replica() { [[ $(on_replica sql "$1" 2>/dev/null) == "$2" ]]; }
await_replica() {
  sql "CREATE TABLE reached_$((++markers)) (id INT PRIMARY KEY)"
  wait_until has_on_replica "SHOW TABLES LIKE 'reached\_$markers'" "reached_$markers"
  sql "DROP TABLE reached_$markers"
}
markers=0
await_replica
# MySQL 8 takes a password without TLS only if it has seen it before.
log_in() { MYSQL_PWD=of-the-lab client --user dba --execute "DO 0"; }
log_in
on_replica log_in
