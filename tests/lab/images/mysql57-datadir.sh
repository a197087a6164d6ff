# An empty data directory of MySQL 5.7.

# shellcheck source=../lib/mysql-datadir.sh
source "$LAB_SOURCE/lib/mysql-datadir.sh"
inputs() { printf '%s\n' "artefact conda-mysql57" "file lib/mysql-datadir.sh"; }
make_it() { initialize_mysql "$1" conda-mysql57 --innodb-log-file-size=8M; }
