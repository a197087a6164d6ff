# MySQL 8.0 from conda-forge, instead of the group `mysql`.

# shellcheck source=../lib/mysql-oracle.sh
source "$LAB_SOURCE/lib/mysql-oracle.sh"
# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"

group_summary() { mysql_summary 8.0; }
group_artefacts() { echo conda-mysql80 mysql80-datadir mysql-datadir pki; }
group_obstacle() { conda_obstacle conda-mysql80; }

MYSQL_DATADIR=mysql80-datadir
mysql_home() { echo "$(artefact conda-mysql80)/usr"; }
# This build defaults to utf8mb3, unlike Oracle's.
# shellcheck disable=SC2031  # the subshells of the library change it only for one server
MYSQL_OPTIONS+=(--character-set-server=utf8mb4 --collation-server=utf8mb4_0900_ai_ci)
