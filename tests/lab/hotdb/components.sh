# Installs and starts the components of the HotDB site, with its compute nodes in one of the forms.

# component MACHINE COMPONENT ACTION [ARGUMENT...]: calls its start script there.
component() { on_machine "$1" /opt/lab/hotdb/component "${@:2}"; }

end_components() { on_machine "$1" /opt/lab/hotdb/end-components; }

# install_node MACHINE [NAME=VALUE...]: with these properties beside the usual ones.
install_node() {
  local machine=$1
  on_machine "$machine" /opt/lab/hotdb/install-component hotdb-server "$HOTDB_VERSION" conf/server.xml \
    "url=jdbc:mysql://${HOTDB_ADDRESS[hotdb1]}:3306/hotdb_config" \
    "username=$HOTDB_CONFIG_USER" "password=$HOTDB_CONFIG_PASSWORD" \
    "bakUrl=jdbc:mysql://${HOTDB_ADDRESS[hotdb2]}:3306/hotdb_config" \
    "bakUsername=$HOTDB_CONFIG_USER" "bakPassword=$HOTDB_CONFIG_PASSWORD" \
    "serverId=${machine#hotdb}" "clusterNetwork=$HOTDB_SUBNET" "clusterHost=${HOTDB_ADDRESS[$machine]}" "${@:2}"
}

# configure_keepalived MACHINE ROLE: the package's file for this role, with the machine's interface and the address.
configure_keepalived() {
  on_machine "$1" sed "s/eth1/eth0/g; s/192\.0\.2\.100/$HOTDB_VIP/" "/usr/local/hotdb/hotdb-server/conf/keepalived.conf.$2" |
    on_machine "$1" tee /etc/keepalived/keepalived.conf >/dev/null
}

node_serves() { port_open "${HOTDB_ADDRESS[$1]}" 3323 && port_open "${HOTDB_ADDRESS[$1]}" 3325; }
node_is_ready() { port_open "${HOTDB_ADDRESS[$1]}" 3325; }
pair_holds_vip() { on_machine "$1" ip -o addr show to "$HOTDB_VIP" | grep -F "$HOTDB_VIP/"; }
vip_serves() { pair_holds_vip "$1" && port_open "$HOTDB_VIP" 3323; }
node_log() { on_machine "$1" tail -n 5 /usr/local/hotdb/hotdb-server/logs/hotdb.log >&2; }

# await_node MACHINE PROBE: waits for a start that may take 10 s; the node's log has the reason if it fails.
await_node() {
  (wait_until "$LAB_WAIT" "the compute node on $1" "$2" "$1") || {
    node_log "$1"
    exit 1
  }
}

# The nodes of the pair, the primary first, and their properties beside the usual ones.
PAIR=() PAIR_PROPERTIES=()

start_node_of_pair() {
  local role=()
  [[ $1 == "${PAIR[0]}" ]] || role=(haState=backup "haNodeHost=${HOTDB_ADDRESS[${PAIR[0]}]}:3325")
  install_node "$1" "VIP=$HOTDB_VIP" "${role[@]}" "${PAIR_PROPERTIES[@]}"
  component "$1" hotdb-server start
}

# start_nodes_and_keepalived PROBE PRIMARY BACKUP [NAME=VALUE...]: the node first, then keepalived, on each side. PROBE
# succeeds when the primary has the virtual address.
start_nodes_and_keepalived() {
  local address_probe=$1
  PAIR=("$2" "$3") PAIR_PROPERTIES=("${@:4}")
  on_all start_node_of_pair "${PAIR[@]}"
  configure_keepalived "${PAIR[0]}" master
  configure_keepalived "${PAIR[1]}" backup
  await_node "${PAIR[0]}" node_is_ready
  on_machine "${PAIR[0]}" systemctl start keepalived
  await_node "${PAIR[1]}" node_is_ready
  wait_until "$LAB_WAIT" "the virtual address $HOTDB_VIP on ${PAIR[0]}" "$address_probe" "${PAIR[0]}"
  on_machine "${PAIR[1]}" systemctl start keepalived
}

# start_pair [NAME=VALUE...]: the third node is installed and does not run.
start_pair() {
  install_node hotdb3
  start_nodes_and_keepalived vip_serves hotdb1 hotdb2 "$@"
}

# in_room MODE ID MACHINE...: ROOM has the properties of nodes in a room. MODE is their haMode, the machines are those of the
# other room. The recovery room's copy of the config database is on hotdb3.
in_room() {
  local machine others=
  for machine in "${@:3}"; do others+=,${HOTDB_ADDRESS[$machine]}:3325; done
  ROOM=("haMode=$1" "idcId=$2" "idcNodeHost=${others#,}" "drUrl=jdbc:mysql://${HOTDB_ADDRESS[hotdb3]}:3306/hotdb_config"
    "drUsername=$HOTDB_CONFIG_USER" "drPassword=$HOTDB_CONFIG_PASSWORD")
}

await_copy() { wait_until "$LAB_WAIT" "what the config database on hotdb1 has on hotdb3" has_all_of hotdb3 hotdb1; }

# start_rooms: the pair is the center, and the third node the recovery room.
start_rooms() {
  in_room 2 1 hotdb3
  start_pair "${ROOM[@]}"
  in_room 3 2 hotdb1 hotdb2
  install_node hotdb3 "${ROOM[@]}"
  component hotdb3 hotdb-server start
  await_node hotdb3 node_is_ready
  await_copy
}

# start_rooms_single: a single node is the center, and a pair the recovery room.
start_rooms_single() {
  in_room 2 1 hotdb2 hotdb3
  install_node hotdb1 "${ROOM[@]}"
  component hotdb1 hotdb-server start
  in_room 3 2 hotdb1
  start_nodes_and_keepalived pair_holds_vip hotdb2 hotdb3 "${ROOM[@]}"
  await_node hotdb1 node_serves
  await_copy
}

# start_rooms_cluster: a cluster of two is the center, and a pair the recovery room.
start_rooms_cluster() {
  in_room 4 1 hotdb3 hotdb4
  start_cluster_of "${ROOM[@]}" clusterSize=2 -- hotdb1 hotdb2
  in_room 3 2 hotdb1 hotdb2
  start_nodes_and_keepalived pair_holds_vip hotdb3 hotdb4 "${ROOM[@]}"
  await_copy
}

start_node_of_cluster() {
  install_node "$1" "${CLUSTER_PROPERTIES[@]}"
  component "$1" hotdb-server start
}

# start_cluster_of NAME=VALUE... -- MACHINE...
start_cluster_of() {
  local machine
  CLUSTER_PROPERTIES=()
  while [[ $1 != -- ]]; do CLUSTER_PROPERTIES+=("$1") && shift; done
  shift
  on_all start_node_of_cluster "$@"
  for machine; do await_node "$machine" node_serves; done
}
start_cluster() { start_cluster_of haMode=1 -- "${HOTDB_NODES[@]}"; }

start_platform() {
  on_machine hotdb4 /opt/lab/hotdb/install-component hotdb-management "$HOTDB_VERSION" conf/application.properties \
    "spring.datasource.url=jdbc:mysql://${HOTDB_ADDRESS[hotdb1]}:3306/hotdb_cloud_config" \
    "spring.datasource.username=$HOTDB_CLOUD_USER" "spring.datasource.password=$HOTDB_CLOUD_PASSWORD"
  component hotdb4 hotdb-management start
}

platform_serves() { curl -sf --max-time 2 "http://${HOTDB_ADDRESS[hotdb4]}:3324/" | grep -F "Management V"; }
platform_knows() { curl -sf --max-time 2 "http://${HOTDB_ADDRESS[hotdb4]}:3324/" | grep -F "<li>${HOTDB_ADDRESS[$1]}</li>"; }

start_storage_programs() {
  on_machine "$1" /opt/lab/hotdb/install-component hotdb-backup "$HOTDB_PROGRAM_VERSION"
  on_machine "$1" /opt/lab/hotdb/install-component hotdb-listener "$HOTDB_PROGRAM_VERSION"
  component "$1" hotdb-backup start -h "${HOTDB_ADDRESS[hotdb4]}" -p 3322
  component "$1" hotdb-listener start
}

await_platform() {
  local machine
  wait_until "$LAB_WAIT" "the platform's page" platform_serves
  for machine in "${HOTDB_STORAGE[@]}"; do
    wait_until "$LAB_WAIT" "the backup program of $machine at the platform" platform_knows "$machine"
  done
}

# start_site FORM: installs and starts everything anew. hotdb4 has a compute node in one form only.
start_site() {
  local machine quick=()
  # Slow starts are for the procedures under test.
  for machine in "${HOTDB_MACHINES[@]}"; do
    [[ " $(broken_on quick-start) " == *" $machine "* ]] || quick+=("$HOTDB_DIR/faults/$machine/quick-start")
  done
  ((${#quick[@]} == 0)) || touch "${quick[@]}"
  on_all end_components "${HOTDB_MACHINES[@]}"
  on_machine hotdb4 rm -rf /usr/local/hotdb/hotdb-server
  if [[ $1 == rooms-cluster ]]; then write_hotdb_inventory "${HOTDB_MACHINES[@]}"; else write_hotdb_inventory "${HOTDB_NODES[@]}"; fi
  fill_config_databases
  await_config_databases
  start_platform
  on_all start_storage_programs "${HOTDB_STORAGE[@]}"
  "start_${1/-/_}"
  await_platform
  rm -f "${quick[@]}"
  echo "$1" >"$HOTDB_DIR/form"
  remember_site
}
