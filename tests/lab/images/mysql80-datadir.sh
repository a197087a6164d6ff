# An empty data directory of MySQL 8.0.

# shellcheck source=../lib/mysql-datadir.sh
source "$LAB_SOURCE/lib/mysql-datadir.sh"
inputs() { printf '%s\n' "artefact conda-mysql80" "file lib/mysql-datadir.sh"; }
make_it() { initialize_mysql "$1" conda-mysql80 --innodb-redo-log-capacity=8M; }
