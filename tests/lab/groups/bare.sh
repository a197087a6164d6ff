# The machines of the Ark site as they are before it is installed: systemd and Docker, which does not run yet, and no
# container. ark1 has what an operator gets for an installation: ark.properties, the archive of a task, and packages of
# images. The customer's MySQL runs beside them. Not together with the group ark, whose machines have the same names and
# addresses. tests/lab/bare has its parts.

group_summary() { echo "machines ark1-3 10.95.0.11-13 before Ark is installed, with its packages on ark1"; }
group_after() { echo docker; }
group_obstacle() {
  machine_obstacle
  # shellcheck source=../lib/suite.sh
  source "$LAB_SOURCE/lib/suite.sh"
  suite_obstacle suite-bookworm-ark
}
group_artefacts() { echo ark-packages machine-engine machine-rootfs mysql-datadir ssh-keys suite-bookworm-ark; }

load_bare() {
  local part
  # shellcheck source=../lib/machines.sh
  source "$LAB_SOURCE/lib/machines.sh"
  for part in ark/site ark/run-scripts bare/packages bare/machines bare/database; do
    # shellcheck source=/dev/null
    source "$LAB_SOURCE/$part.sh"
  done
  ARK_DIR=$LAB_DIR/bare
}

group_up() {
  load_bare
  ensure_machine_image
  mkdir -p "$ARK_DIR"
  cp -a "$(artefact ssh-keys)" "$ARK_DIR/keys"
  machine_known_hosts "${ARK_ADDRESS[@]}" >"$ARK_DIR/known_hosts"
  make_bare_network
  start_time_server
  start_customer_database
  make_task
  write_site_settings
  write_bare_inventory
  start_bare_machines
  publish_bare
}

# Machines as at the beginning, whatever was installed on them.
group_mend() {
  (($# == 0)) || die "the bare machines are made anew together, not '$1' alone"
  load_bare
  mend_servers
  reset_customer_database
  lab_docker rm -f -v "${ARK_MACHINES[@]}"
  start_bare_machines
}

publish_bare() {
  local machine
  for machine in "${ARK_MACHINES[@]}"; do publish "LAB_${machine^^}" "${ARK_ADDRESS[$machine]}"; done
  publish LAB_ARK_TASK "$ARK_TASK"
  publish LAB_BARE_INVENTORY "$ARK_DIR/inventory.yml"
  publish LAB_BARE_SCRIPTS "$ARK_DIR/scripts-of-site"
  publish LAB_BARE_FOLDER "$BARE_FOLDER"
  publish LAB_BARE_DATABASE_SOCKET "$BARE_DATABASE/mysqld.sock"
  publish LAB_BARE_DATABASE_PASSWORD "$BARE_DATABASE_PASSWORD"
}
