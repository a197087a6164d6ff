# The group `ha` with MySQL 5.7 from conda-forge.

# shellcheck source=../ha/oracle.sh
source "$LAB_SOURCE/ha/oracle.sh"
use_mysql 5.7

version_options() {
  mysql_options
  printf '%s\n' skip_ssl slave_net_timeout=4 innodb_log_file_size=8M log_slave_updates master_info_repository=TABLE \
    relay_log_info_repository=TABLE plugin_load_add={semisync_master,semisync_slave}.so rpl_semi_sync_slave_enabled=ON \
    rpl_semi_sync_master_timeout=4294967295
}
