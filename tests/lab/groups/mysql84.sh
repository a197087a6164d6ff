# MySQL 8.4 from conda-forge, instead of the group `mysql`.

# shellcheck source=../lib/mysql-oracle.sh
source "$LAB_SOURCE/lib/mysql-oracle.sh"
# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"

group_summary() { mysql_summary 8.4; }
group_artefacts() { echo conda-mysql84 mysql84-datadir mysql-datadir pki; }
group_obstacle() { conda_obstacle conda-mysql84; }

MYSQL_DATADIR=mysql84-datadir
mysql_home() { echo "$(artefact conda-mysql84)/usr"; }
