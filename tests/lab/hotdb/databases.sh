# The config databases: hotdb_config for the compute nodes and hotdb_cloud_config for the platform, on hotdb1 and hotdb2,
# which replicate in both directions. hotdb3 has a copy, for a second room. The clients' data is on hotdb4 and hotdb3.

# hotdb_sql MACHINE [DATABASE]: runs the statements of stdin as root there.
hotdb_sql() { on_machine "$1" mariadb --batch --skip-column-names "${@:2}"; }

create_config_users() {
  # Too few for a complete dump (latest/install-and-deploy.md).
  local rights='SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, INDEX, ALTER, REFERENCES'
  hotdb_sql "$1" <<SQL
    SET sql_log_bin = 0;
    CREATE USER $HOTDB_REPLICATION_USER@'%' IDENTIFIED BY '$HOTDB_REPLICATION_PASSWORD';
    GRANT REPLICATION SLAVE ON *.* TO $HOTDB_REPLICATION_USER@'%';
    CREATE USER $HOTDB_DBA_USER@'%' IDENTIFIED BY '$HOTDB_DBA_PASSWORD';
    GRANT ALL ON *.* TO $HOTDB_DBA_USER@'%' WITH GRANT OPTION;
    CREATE USER $HOTDB_CONFIG_USER@'%' IDENTIFIED BY '$HOTDB_CONFIG_PASSWORD';
    GRANT $rights, CREATE TEMPORARY TABLES, LOCK TABLES ON hotdb_config.* TO $HOTDB_CONFIG_USER@'%';
    GRANT REPLICA MONITOR, BINLOG MONITOR ON *.* TO $HOTDB_CONFIG_USER@'%';
    CREATE USER $HOTDB_CLOUD_USER@'%' IDENTIFIED BY '$HOTDB_CLOUD_PASSWORD';
    GRANT $rights ON hotdb_cloud_config.* TO $HOTDB_CLOUD_USER@'%';
SQL
}

# follow MACHINE PRIMARY: copies what PRIMARY has from its beginning.
follow() {
  hotdb_sql "$1" <<SQL
    STOP SLAVE;
    CHANGE MASTER TO MASTER_HOST='${HOTDB_ADDRESS[$2]}', MASTER_USER='$HOTDB_REPLICATION_USER',
      MASTER_PASSWORD='$HOTDB_REPLICATION_PASSWORD', MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1,
      MASTER_HEARTBEAT_PERIOD=1;
    START SLAVE;
SQL
}

follow_partners() {
  follow hotdb2 hotdb1
  follow hotdb1 hotdb2
  follow hotdb3 hotdb1
}

config_replicates() { on_machine "$1" mariadb -e 'SHOW SLAVE STATUS\G' | grep 'Seconds_Behind_Master: 0'; }
# has_all_of MACHINE OTHER: whether it has applied everything that the other one has written.
has_all_of() { [[ $(hotdb_sql "$1" <<<"SELECT MASTER_GTID_WAIT('$(hotdb_sql "$2" <<<'SELECT @@gtid_binlog_pos')', 5)") == 0 ]]; }

await_config_databases() {
  local machine
  for machine in "${HOTDB_PAIR[@]}"; do
    wait_until "$LAB_WAIT" "replication of the config database on $machine" config_replicates "$machine"
  done
  wait_until "$LAB_WAIT" "what the config database on hotdb1 has on hotdb2" has_all_of hotdb2 hotdb1
}

# fill_config_databases: creates both anew, in the state of the versions that are installed first.
fill_config_databases() {
  local version id=0 machine
  {
    echo 'DROP DATABASE IF EXISTS hotdb_config; CREATE DATABASE hotdb_config; USE hotdb_config;'
    for version in 2.4.9 2.5.1 2.5.3; do cat "$LAB_SOURCE/hotdb/standins/sql/hotdb_config_$version.sql"; done
    echo "INSERT INTO hotdb_user VALUES ('$HOTDB_MANAGER_USER', '$HOTDB_MANAGER_PASSWORD');"
    for machine in "${HOTDB_STORAGE[@]}"; do
      id=$((id + 1))
      echo "INSERT INTO hotdb_datanode VALUES ($id, 'node$id', 0);"
      echo "INSERT INTO hotdb_datasource VALUES ($id, $id, '${HOTDB_ADDRESS[$machine]}', 3306, '$HOTDB_APP_SCHEMA', 3330);"
    done
    echo 'DROP DATABASE IF EXISTS hotdb_cloud_config; CREATE DATABASE hotdb_cloud_config; USE hotdb_cloud_config;'
    for version in 2.4.9 2.5.1; do cat "$LAB_SOURCE/hotdb/standins/sql/hotdb_cloud_config_$version.sql"; done
  } | hotdb_sql hotdb1
}

create_storage() {
  hotdb_sql "$1" <<SQL
    CREATE DATABASE $HOTDB_APP_SCHEMA;
    CREATE USER $HOTDB_APP_USER@'%' IDENTIFIED BY '$HOTDB_APP_PASSWORD';
    GRANT ALL ON $HOTDB_APP_SCHEMA.* TO $HOTDB_APP_USER@'%';
SQL
}

create_databases() {
  on_all create_config_users "${HOTDB_NODES[@]}"
  on_all create_storage "${HOTDB_STORAGE[@]}"
  follow_partners
  fill_config_databases
  await_config_databases
}
