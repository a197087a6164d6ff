# What an operator has for the installation: ark.properties and the archive of a task, as Panama gives them.

BARE_FOLDER=/home/admin/ark
BARE_IMAGES=/home/admin/images
BARE_TIME_SERVER=$ARK_NET.1

write_properties() {
  cat <<CONF
aliware_version=3.3.0
mode=physical
host_ips=$(for machine in "${ARK_MACHINES[@]}"; do echo "${ARK_ADDRESS[$machine]}"; done | paste -sd,)
docker_dir=/data/docker
client_ip=${ARK_ADDRESS[ark1]}
host_user=admin
host_password=only-by-key
ip_subnet=$ARK_VLAN_NET.0/24
start_ip=10
end_ip=200
vlan_id=${ARK_VLAN#vlan}
gateway=$ARK_VLAN_NET.1
region=lab
ntp_server=$BARE_TIME_SERVER
use_container_metadb=false
metadb_ip=$ARK_NET.1
metadb_port=3306
metadb_user=ark
metadb_password=$BARE_DATABASE_PASSWORD
internet=false
registry_dir=$BARE_IMAGES
CONF
}

# The run scripts of the Ark site without their hosts, which the installation chooses.
make_task() {
  local folder=$ARK_DIR/task
  write_container_scripts
  write_database_scripts
  mkdir -p "$folder"
  find "$ARK_DIR/scripts" -name '*.sh' -exec cp {} "$folder" \;
  tar -C "$ARK_DIR" -czf "$ARK_DIR/$ARK_TASK.tgz" --transform "s,^task,$ARK_TASK," task
}

# The library's settings, edited as an operator edits them: this kernel has neither Open vSwitch nor tagged VLANs, so the
# containers' network is on the bridge itself.
write_site_settings() {
  local scripts=$LAB_SOURCE/../../scripts folder=$ARK_DIR/scripts-of-site/ark
  mkdir -p "$folder/deployment"
  sed 's/^site.network_module = .*/site.network_module = "bridge"/' "$scripts/ark/site.lua" >"$folder/site.lua"
  sed 's/parent=INTERFACE[.]VLAN/parent=INTERFACE/' "$scripts/ark/deployment/site.lua" >"$folder/deployment/site.lua"
  cp "$LAB_SOURCE/bare/site.lua" "$folder/.."
}

write_bare_inventory() {
  local machine
  {
    cat <<YAML
# The machines of the lab '$LAB_NAME' that get Ark.
all:
  vars:
    user: admin
    key: $ARK_DIR/keys/user_ed25519
    known_hosts: $ARK_DIR/known_hosts
  children:
    ark_hosts:
      hosts:
YAML
    for machine in "${ARK_MACHINES[@]}"; do echo "        $machine: { address: ${ARK_ADDRESS[$machine]} }"; done
  } >"$ARK_DIR/inventory.yml"
}
