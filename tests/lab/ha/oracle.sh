# What the groups with MySQL itself change in the group `ha`. Each sets HA_VERSION.

# shellcheck source=../groups/ha.sh
source "$LAB_SOURCE/groups/ha.sh"
# shellcheck source=../lib/conda.sh
source "$LAB_SOURCE/lib/conda.sh"

# use_mysql VERSION
use_mysql() { HA_PRODUCT=MySQL HA_VERSION=$1 HA_PROGRAMS=conda-mysql${1/./} HA_DATADIR=mysql${1/./}-datadir; }
group_artefacts() { echo "$HA_PROGRAMS" "$HA_DATADIR" ssh-keys; }
group_obstacle() { conda_obstacle "$HA_PROGRAMS"; }

install_version() { mount_version "$(artefact "$HA_PROGRAMS")/usr" "$1"; }

mysql_options() {
  local home=/opt/mysql/current
  printf '%s\n' basedir=$home lc_messages_dir=$home/share/mysql character_sets_dir=$home/share/mysql/charsets \
    plugin_dir=$home/lib/plugin gtid_mode=ON enforce_gtid_consistency=ON secure_file_priv=NULL character_set_server=utf8mb4 \
    super_read_only=ON performance_schema_digests_size=100 performance_schema_events_statements_history_long_size=100 \
    performance_schema_events_transactions_history_long_size=100
}

version_options() {
  mysql_options
  printf '%s\n' replica_net_timeout=4 innodb_redo_log_capacity=8M innodb_log_writer_threads=OFF mysqlx=OFF \
    performance_schema_error_size=0 plugin_load_add={semisync_source,semisync_replica}.so \
    rpl_semi_sync_replica_enabled=ON rpl_semi_sync_source_timeout=4294967295
}
