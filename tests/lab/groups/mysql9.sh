# MySQL 9.7 from Debian sid, instead of the group `mysql`.

# shellcheck source=../lib/mysql-oracle.sh
source "$LAB_SOURCE/lib/mysql-oracle.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

group_summary() { mysql_summary 9.7; }
group_artefacts() { echo suite-sid-mysql mysql9-datadir mysql-datadir pki; }
group_obstacle() { suite_obstacle suite-sid-mysql; }

MYSQL_DATADIR=mysql9-datadir
mysql_home() { echo "$(artefact suite-sid-mysql)/usr"; }
mysql_server() { echo "$(artefact suite-sid-mysql)/run/mysqld"; }
mysql_clients() { echo "$(artefact suite-sid-mysql)/run"; }
mysql_plugins() { echo "$(mysql_home)/lib/mysql/plugin"; }
