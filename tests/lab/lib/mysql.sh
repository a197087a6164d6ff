# MySQL and MariaDB servers that run directly in the lab. Groups with other versions override these functions and
# variables.
mysql_server() { echo mariadbd; }
# Options with the paths of the server's files, one a line.
mysql_files() { :; }
# The folder of its clients, if they are not those of this machine.
mysql_clients() { :; }
MYSQL_DATADIR=mysql-datadir
MYSQL_ACCOUNT=mysql
# Options that keep a server from creating its own certificates.
MYSQL_WITHOUT_TLS=()
# The word for a replica in the server's statements.
REPLICA=SLAVE

# Small caches, and no fsync at commit: for tests, not for real data. Replicas do not start replication by themselves,
# so that after a crash they are in the state that an operator would find.
MYSQL_OPTIONS=(
  --skip-name-resolve --skip-slave-start --log-bin=bin --binlog-format=ROW --log-slave-updates --relay-log=relay
  --innodb-buffer-pool-size=32M --innodb-log-file-size=8M --innodb-flush-log-at-trx-commit=2
  --key-buffer-size=1M --aria-pagecache-buffer-size=8M --max-connections=200 --performance-schema=OFF
  --innodb-buffer-pool-dump-at-shutdown=OFF --innodb-buffer-pool-load-at-startup=OFF --slave-net-timeout=4
)

# start_mysql NAME PORT SERVER_ID OPTION...
start_mysql() {
  local name=$1 port=$2 id=$3 dir=$LAB_DIR/mysql/$1 data=$LAB_DISK/mysql/$1/data files
  shift 3
  mapfile -t files < <(mysql_files)
  make_disk "mysql-$name" 2g "$LAB_DISK/mysql/$name"
  cp -a "$(artefact "$MYSQL_DATADIR")/data" "$data"
  install -d -o mysql "$dir"
  start_daemon "mysql-$name" "$(mysql_server)" --no-defaults --user="$MYSQL_ACCOUNT" --datadir="$data" --socket="$dir/mysqld.sock" \
    --pid-file="$dir/mysqld.pid" --port="$port" --bind-address=127.0.0.1 --server-id="$id" \
    --report-host=127.0.0.1 --report-port="$port" "${files[@]}" "${MYSQL_OPTIONS[@]}" "$@"
}

# sql NAME STATEMENTS: runs statements as root over the server's socket. No TLS: that of MySQL 5.7 is too old.
sql() { timeout 60 mariadb --no-defaults --skip-ssl --batch --skip-column-names -uroot -S "$LAB_DIR/mysql/$1/mysqld.sock" -e "$2"; }
mysql_answers() { mariadb-admin --no-defaults --skip-ssl --connect-timeout=1 -uroot -S "$LAB_DIR/mysql/$1/mysqld.sock" ping; }
await_mysql() { wait_ready "mysql-$1" mysql_answers "$1"; }

# Checks the threads too: MySQL may report a lag of 0 seconds while it cannot reach its primary.
replicates() {
  local status
  status=$(timeout 10 mariadb --no-defaults -uroot -S "$LAB_DIR/mysql/$1/mysqld.sock" -e "SHOW $REPLICA STATUS\\G") &&
    grep -qE '(Slave|Replica)_IO_Running: Yes' <<<"$status" && grep -qE 'Seconds_Behind_(Master|Source): 0' <<<"$status"
}

# publish_clients: puts the clients of the lab's servers first in PATH.
publish_clients() {
  local from name
  from=$(mysql_clients)
  [[ -n $from ]] || return 0
  mkdir "$LAB_DIR/mysql/clients"
  for name in mysql mysqldump mysqlbinlog mysql_config_editor mariadb mariadb-dump mariadb-binlog; do
    [[ ! -e $from/$name ]] || ln -s "$from/$name" "$LAB_DIR/mysql/clients"
  done
  echo "PATH=$LAB_DIR/mysql/clients:\$PATH" >>"$PUBLISH_TO"
}
