# The group `ha` with MySQL 8.0 from conda-forge.

# shellcheck source=../ha/oracle.sh
source "$LAB_SOURCE/ha/oracle.sh"
use_mysql 8.0
