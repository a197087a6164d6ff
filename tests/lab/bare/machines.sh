# The bare machines: their network, the time server, and their start.

make_bare_network() {
  lab_docker network create --subnet "$ARK_NET.0/24" -o com.docker.network.bridge.name=lab95 ark
  ip addr add "$ARK_VLAN_NET.1/24" dev lab95
}

# It answers with the time of this machine, and changes no clock.
start_time_server() {
  local conf=$ARK_DIR/chrony.conf
  printf '%s\n' "bindaddress $BARE_TIME_SERVER" 'local stratum 3' 'allow all' 'cmdport 0' 'user root' \
    "pidfile $ARK_DIR/chrony.pid" >"$conf"
  start_daemon time-server "$(artefact suite-bookworm-ark)/run/chronyd" -d -x -f "$conf"
  wait_ready time-server time_server_answers
}

time_server_answers() {
  timeout 2 bash -c 'exec 3<>"/dev/udp/$0/123" && printf "\033%047d" 0 | tr 0 "\0" >&3 && head -c 48 <&3' \
    "$BARE_TIME_SERVER" | grep -q .
}

# Of this machine's kernel a machine may change only what is its own. /etc/hosts is Docker's in a container.
seed_first_boot() {
  local seed=$1
  mkdir -p "$seed/etc/lab"
  echo 65530 >"$seed/etc/lab/max_map_count"
  printf '%s\n' '127.0.0.1 localhost' "127.0.1.1 $2" >"$seed/etc/hosts"
  cat >"$seed/etc/systemd/system/lab-first.service" <<'CONF'
[Unit]
Description=Files that belong to the machine alone
DefaultDependencies=no
Before=sysinit.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/umount /etc/hosts
ExecStart=/bin/mount --bind /etc/lab/max_map_count /proc/sys/vm/max_map_count
CONF
  mkdir -p "$seed/etc/systemd/system/sysinit.target.wants"
  ln -s /etc/systemd/system/lab-first.service "$seed/etc/systemd/system/sysinit.target.wants/"
}

# A time service as Debian has it, which changes no clock.
seed_time_service() {
  local seed=$1 suite
  suite=$(artefact suite-bookworm-ark)
  mkdir -p "$seed/usr/sbin" "$seed/etc/chrony"
  cp "$suite/usr/sbin/chronyd" "$seed/usr/sbin/"
  printf '%s\n' 'pool pool.test iburst' 'user root' >"$seed/etc/chrony/chrony.conf"
  cat >"$seed/etc/systemd/system/chrony.service" <<'CONF'
[Unit]
Description=Time from NTP servers

[Service]
ExecStart=/usr/sbin/chronyd -d -x -f /etc/chrony/chrony.conf

[Install]
WantedBy=multi-user.target
CONF
}

# What the operator has brought to the client host.
seed_packages() {
  local seed=$1
  mkdir -p "$seed$BARE_FOLDER/bin" "$seed$BARE_FOLDER/tasks"
  write_properties >"$seed$BARE_FOLDER/bin/ark.properties"
  cp "$ARK_DIR/$ARK_TASK.tgz" "$seed$BARE_FOLDER/tasks/"
  chown -R 1000:1000 "$seed$BARE_FOLDER"
}

start_bare_machine() {
  local machine=$1 seed options=() package
  rm -rf "${MACHINE_DIR:?}/$machine"
  seed=$(new_seed "$machine")
  mkdir -p "$seed/etc/docker" "$seed/etc/systemd/system"
  printf '{\n  "userland-proxy": false\n}\n' >"$seed/etc/docker/daemon.json"
  seed_first_boot "$seed" "$machine"
  seed_time_service "$seed"
  clone_engine "$(artefact ark-packages)/engine" "$MACHINE_DIR/$machine/docker" "$MACHINE_LAYERS"
  mkdir -p "$MACHINE_DIR/$machine/volumes"
  if [[ $machine == ark1 ]]; then
    seed_packages "$seed"
    mkdir -p "$MACHINE_DIR/$machine/images"
    for package in images registry; do
      options+=(-v "$(artefact ark-packages)/$package.tar:$BARE_IMAGES/$package.tar:ro")
    done
    options+=(-v "$MACHINE_DIR/$machine/images:$BARE_IMAGES")
  fi
  start_machine "$machine" ark "${ARK_ADDRESS[$machine]}" \
    -v "$MACHINE_DIR/$machine/docker:/data/docker" -v "$MACHINE_DIR/$machine/volumes:/var/docker/volumes" \
    -v "$(artefact machine-engine)/data/overlay2:$MACHINE_LAYERS:ro" "${options[@]}"
  await_machine "$machine"
}

start_bare_machines() {
  local machine pids=()
  for machine in "${ARK_MACHINES[@]}"; do
    start_bare_machine "$machine" &
    pids+=($!)
  done
  join_all "${pids[@]}" || die "not every bare machine came up"
}
