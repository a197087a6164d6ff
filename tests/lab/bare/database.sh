# The customer's MySQL that ark.properties names: a MariaDB beside the machines.

BARE_DATABASE=$LAB_DISK/bare-database
BARE_DATABASE_PASSWORD=lab-customer

customer_sql() { timeout 60 mariadb --no-defaults -uroot -S "$BARE_DATABASE/mysqld.sock" -e "$1"; }

start_customer_database() {
  install -d -o mysql "$BARE_DATABASE"
  cp -a "$(artefact mysql-datadir)/data" "$BARE_DATABASE/data"
  start_daemon customer-database mariadbd --no-defaults --user=mysql --datadir="$BARE_DATABASE/data" \
    --socket="$BARE_DATABASE/mysqld.sock" --pid-file="$BARE_DATABASE/mysqld.pid" --bind-address="$ARK_NET.1" \
    --skip-name-resolve --character-set-server=utf8mb4 --lower-case-table-names=1 --innodb-buffer-pool-size=32M \
    --innodb-log-file-size=8M --key-buffer-size=1M --aria-pagecache-buffer-size=8M
  wait_ready customer-database customer_sql 'SELECT 1'
  reset_customer_database
}

# The account may log in only from the machines, and may create the database ark_meta.
reset_customer_database() {
  customer_sql "SET GLOBAL read_only = 0; DROP DATABASE IF EXISTS ark_meta;
    GRANT ALL ON ark_meta.* TO ark@'$ARK_NET.1_' IDENTIFIED BY '$BARE_DATABASE_PASSWORD'"
}
