# An empty data directory of MySQL 8.4.

# shellcheck source=../lib/mysql-datadir.sh
source "$LAB_SOURCE/lib/mysql-datadir.sh"
inputs() { printf '%s\n' "artefact conda-mysql84" "file lib/mysql-datadir.sh"; }
make_it() { initialize_mysql "$1" conda-mysql84 --innodb-redo-log-capacity=8M; }
