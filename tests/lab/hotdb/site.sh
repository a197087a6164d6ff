# What the HotDB site consists of. Passwords and addresses are the lab's own.

HOTDB_DIR=$LAB_DIR/hotdb
HOTDB_NET=net94 HOTDB_SUBNET=10.94.0.0/24
HOTDB_VIP=10.94.0.110

# hotdb1 and hotdb2: compute nodes behind keepalived, each with a config database; hotdb3: third node for a cluster;
# hotdb4: platform. hotdb3 and hotdb4 also have the data, with a backup program and a listener.
HOTDB_MACHINES=(hotdb1 hotdb2 hotdb3 hotdb4)
HOTDB_NODES=(hotdb1 hotdb2 hotdb3) HOTDB_PAIR=(hotdb1 hotdb2) HOTDB_STORAGE=(hotdb4 hotdb3)
declare -gA HOTDB_ADDRESS=([hotdb1]=10.94.0.41 [hotdb2]=10.94.0.42 [hotdb3]=10.94.0.43 [hotdb4]=10.94.0.44)

# The versions that are installed first.
HOTDB_VERSION=2.5.3 HOTDB_PROGRAM_VERSION=1.0

HOTDB_MANAGER_USER=lab-manager HOTDB_MANAGER_PASSWORD=lab-hotdb
HOTDB_SUDO_PASSWORD=lab-sudo
# The password is a part of the database's name, as after an installation by latest/install-and-deploy.md.
HOTDB_CONFIG_USER=config HOTDB_CONFIG_PASSWORD=db_config
HOTDB_CLOUD_USER=cloud HOTDB_CLOUD_PASSWORD=lab-cloud
HOTDB_DBA_USER=dba HOTDB_DBA_PASSWORD=lab-dba
HOTDB_REPLICATION_USER=repl HOTDB_REPLICATION_PASSWORD=lab-repl
HOTDB_APP_USER=app HOTDB_APP_PASSWORD=lab-app HOTDB_APP_SCHEMA=business

# on_all FUNCTION MACHINE...: calls it for each machine, at the same time.
on_all() {
  local function=$1 machine pids=()
  shift
  for machine; do
    "$function" "$machine" </dev/null &
    pids+=($!)
  done
  join_all "${pids[@]}" || die "$function failed on one of: $*"
}
