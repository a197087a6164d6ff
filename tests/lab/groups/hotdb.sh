# A small HotDB site: a pair of compute nodes behind keepalived, a third node for clusters, platform, backup programs and
# listeners. systemd, keepalived, the config databases with their replication, the clients' data and the network are real;
# the components of HotDB are stand-ins from tests/lab/hotdb/standins. tests/lab/hotdb describes the site.

group_summary() { echo "HotDB site: machines hotdb1-4 10.94.0.41-44, virtual address 10.94.0.110"; }
group_after() { echo docker; }
group_obstacle() { machine_obstacle; }
group_artefacts() { echo hotdb-packages machine-engine machine-rootfs mysql-datadir pki ssh-keys; }

load_hotdb() {
  local part
  # shellcheck source=../lib/machines.sh
  source "$LAB_SOURCE/lib/machines.sh"
  for part in site machines databases components inventory mend faults; do
    # shellcheck source=/dev/null
    source "$LAB_SOURCE/hotdb/$part.sh"
  done
}

group_up() {
  load_hotdb
  # Four machines start at the same time, which takes minutes if this one is busy.
  LAB_WAIT=$((3 * LAB_WAIT))
  ensure_machine_image
  mkdir -p "$HOTDB_DIR"
  restore_packages
  on_all start_hotdb_machine "${HOTDB_MACHINES[@]}"
  create_databases
  start_site pair
  machine_known_hosts "${HOTDB_ADDRESS[@]}" "$HOTDB_VIP" >"$HOTDB_DIR/known_hosts"
  cp -a "$(artefact ssh-keys)" "$HOTDB_DIR/keys"
  publish_hotdb
}

form_site() {
  load_hotdb
  start_site "$1"
}

group_break() {
  load_hotdb
  if (($#)); then break_fault "$@"; else list_faults; fi
}

group_mend() {
  load_hotdb
  if (($#)); then mend_fault "$1"; else mend_every_fault; fi
}

publish_hotdb() {
  local machine
  for machine in "${HOTDB_MACHINES[@]}"; do publish "LAB_${machine^^}" "${HOTDB_ADDRESS[$machine]}"; done
  publish LAB_HOTDB_VIP "$HOTDB_VIP"
  publish LAB_HOTDB_INVENTORY "$HOTDB_DIR/inventory.yml"
  publish LAB_HOTDB_PACKAGES "$HOTDB_DIR/packages"
  publish LAB_HOTDB_SQL "$HOTDB_DIR/sql"
  publish LAB_HOTDB_FORM "$LAB_SOURCE/hotdb/form"
  publish LAB_HOTDB_SSH_USER admin
  publish LAB_HOTDB_SUDO_PASSWORD "$HOTDB_SUDO_PASSWORD"
  publish LAB_HOTDB_SSH_KEY "$HOTDB_DIR/keys/user_ed25519"
  publish LAB_HOTDB_KNOWN_HOSTS "$HOTDB_DIR/known_hosts"
  publish LAB_HOTDB_MANAGER_USER "$HOTDB_MANAGER_USER"
  publish LAB_HOTDB_MANAGER_PASSWORD "$HOTDB_MANAGER_PASSWORD"
  publish LAB_HOTDB_DBA_USER "$HOTDB_DBA_USER"
  publish LAB_HOTDB_DBA_PASSWORD "$HOTDB_DBA_PASSWORD"
  publish LAB_HOTDB_APP_USER "$HOTDB_APP_USER"
  publish LAB_HOTDB_APP_PASSWORD "$HOTDB_APP_PASSWORD"
  publish LAB_HOTDB_APP_SCHEMA "$HOTDB_APP_SCHEMA"
}
