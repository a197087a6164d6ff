# Machines: containers of the lab's engine with systemd as PID 1, reached by ssh. A machine of the kind "docker" has its
# own engine, so that Docker can really be stopped on it.

# shellcheck source=docker.sh
source "$LAB_SOURCE/lib/docker.sh"

MACHINE_DIR=$LAB_DISK/machines
# Path of the engine's image layers on a machine.
MACHINE_LAYERS=/opt/lab/layers

lab_docker() { docker_in "$LAB_DIR/docker" "$@"; }

# new_seed NAME: prints a directory whose files are copied to the machine before it starts: keys and logins. Groups may
# add files.
new_seed() {
  local seed=$MACHINE_DIR/$1/seed keys
  keys=$(artefact ssh-keys)
  mkdir -p "$seed"/etc/{ssh/sshd_config.d,systemd/system.conf.d} "$seed"/root/.ssh "$seed"/home/admin/.ssh
  cp "$keys"/host_rsa "$seed/etc/ssh/ssh_host_rsa_key"
  cp "$keys"/host_ecdsa "$seed/etc/ssh/ssh_host_ecdsa_key"
  cp "$keys"/host_ed25519 "$seed/etc/ssh/ssh_host_ed25519_key"
  cp "$keys/authorized_keys" "$seed/root/.ssh/authorized_keys"
  cp "$keys/authorized_keys" "$seed/home/admin/.ssh/authorized_keys"
  chmod 0700 "$seed/root" "$seed/root/.ssh" "$seed/home/admin/.ssh"
  chown -R 1000:1000 "$seed/home/admin"
  echo "$1" >"$seed/etc/hostname"
  echo "$SSHD_KEY_EXCHANGES" >"$seed/etc/ssh/sshd_config.d/key-exchanges.conf"
  printf '[Manager]\nDefaultEnvironment=%s\n' "${GO_SETTINGS[*]}" >"$seed/etc/systemd/system.conf.d/go.conf"
  # /proc/sys is writable, and most of its parameters are those of the host's kernel.
  mkdir -p "$seed/etc/systemd/system"
  ln -sfn /dev/null "$seed/etc/systemd/system/systemd-sysctl.service"
  echo "$seed"
}

# enable_unit SEED UNIT [TARGET]
enable_unit() {
  local wants=$1/etc/systemd/system/${3:-multi-user.target}.wants
  mkdir -p "$wants"
  ln -s "/lib/systemd/system/$2" "$wants/$2"
}

# seed_engine NAME SEED ADDRESS: adds an engine with the site's images, on the usual socket and on TCP with client
# certificates.
seed_engine() {
  local name=$1 seed=$2 address=$3 pki
  pki=$(artefact pki)
  mkdir -p "$seed/etc/docker/tls" "$seed/etc/systemd/system/docker.service.d"
  cp "$pki"/{ca,server,server-key}.pem "$seed/etc/docker/tls"
  cp "$NO_SECCOMP_PROFILE" "$seed/etc/docker/seccomp.json"
  cat >"$seed/etc/docker/daemon.json" <<CONF
{
  "userland-proxy": false,
  "seccomp-profile": "/etc/docker/seccomp.json",
  "tlsverify": true,
  "tlscacert": "/etc/docker/tls/ca.pem",
  "tlscert": "/etc/docker/tls/server.pem",
  "tlskey": "/etc/docker/tls/server-key.pem"
}
CONF
  cat >"$seed/etc/systemd/system/docker.service.d/listen.conf" <<CONF
[Service]
ExecStart=
ExecStart=/usr/sbin/dockerd -H fd:// -H tcp://$address:2376 --containerd=/run/containerd/containerd.sock
CONF
  enable_unit "$seed" containerd.service
  enable_unit "$seed" docker.service
  enable_unit "$seed" docker.socket sockets.target
  clone_engine "$(artefact machine-engine)/data" "$MACHINE_DIR/$name/docker" "$MACHINE_LAYERS"
}

# PID 1 of a machine. A machine has its own cgroup namespace, so its systemd and its engine see only the container's
# cgroup, as their root. Never mount the host's /sys/fs/cgroup there: systemd would manage the host's tree.
# Docker mounts the cgroups of an unprivileged container read-only. "bind" changes only this mount, not the superblock,
# which the host shares. On cgroup v2, systemd moves itself to init.scope before it enables controllers, as the "no
# internal processes" rule requires.
MACHINE_INIT='
  hierarchies=$(findmnt --noheadings --list --types cgroup,cgroup2 --output TARGET)
  for hierarchy in $hierarchies; do mount -o remount,bind,rw "$hierarchy"; done
  exec /lib/systemd/systemd'

# start_machine NAME NETWORK ADDRESS OPTION...: starts a machine from its seed. The options are those of docker run.
start_machine() {
  local name=$1 network=$2 address=$3
  shift 3
  lab_docker create --name "$name" --hostname "$name" --label "$LAB_MACHINE_LABEL" --network "$network" --ip "$address" \
    --cap-add SYS_ADMIN --cap-add NET_ADMIN --cap-add NET_RAW --cap-add SYS_PTRACE \
    --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined \
    --tmpfs /run --tmpfs /run/lock --tmpfs /tmp --stop-signal SIGRTMIN+3 --cgroupns private \
    "$@" lab/machine:1 sh -ec "$MACHINE_INIT"
  tar -C "$MACHINE_DIR/$name/seed" --numeric-owner -c . | lab_docker cp - "$name:/"
  lab_docker start "$name"
}

docker_machine_options() {
  printf '%s\n' -v "$MACHINE_DIR/$1/docker:/var/lib/docker" \
    -v "$(artefact machine-engine)/data/overlay2:$MACHINE_LAYERS:ro"
}

# machine_pid NAME: the pid of its systemd; 0 if it does not run. Asks the engine only if the last one has ended.
machine_pid() {
  local file=$MACHINE_DIR/$1/pid pid start
  if ! read -r pid start 2>/dev/null <"$file" || have_ended "$pid" "$start"; then
    pid=$(lab_docker inspect -f '{{.State.Pid}}' "$1") || return
    echo "$pid $(start_of "$pid")" >"$file"
  fi
  echo "$pid"
}

# on_machine NAME COMMAND...: with the timeout of docker_in. It enters the namespaces itself, because "docker exec" takes a
# second on a busy machine, and mending a site needs many commands.
on_machine() {
  local name=$1 pid code=0
  shift
  pid=$(machine_pid "$name") || return
  ((pid)) || { warn "the machine $name does not run" && return 1; }
  timeout "${DOCKER_TIMEOUT:-60}" nsenter -t "$pid" -m -u -i -n -p \
    env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "${GO_SETTINGS[@]}" "$@" || code=$?
  ((code != 124)) || warn "not done within ${DOCKER_TIMEOUT:-60} s on $name: $*"
  return "$code"
}

machine_log() { on_machine "$1" journalctl --no-pager -n "${2:-30}" >&2 || lab_docker logs --tail 30 "$1" >&2; }

# await_machine NAME: waits until systemd has started everything, for as long as its list of jobs changes: a busy machine takes
# its time, and a hang changes nothing. Shows the log at once if a unit fails or the machine ends.
await_machine() {
  local name=$1 changed=$SECONDS state jobs before="" looks=0
  while :; do
    # --wait returns when the start is over, or at once where systemd does not answer yet.
    state=$(DOCKER_TIMEOUT=$LAB_WAIT on_machine "$name" systemctl is-system-running --wait 2>/dev/null) || true
    case $state in
      running) return ;;
      degraded)
        on_machine "$name" systemctl --failed --no-pager >&2
        machine_log "$name"
        die "the machine $name came up with failed units"
        ;;
    esac
    jobs=$(on_machine "$name" systemctl list-jobs --no-legend 2>&1) || true
    [[ $jobs == "$before" ]] || before=$jobs changed=$SECONDS
    if [[ $(lab_docker inspect -f '{{.State.Running}}' "$name") != true ]] || ((SECONDS - changed >= LAB_WAIT)); then
      machine_log "$name"
      die "the machine $name is not up (systemd says: ${state:-nothing}), and its jobs are the same for $((SECONDS - changed)) s: $jobs"
    fi
    pause $((looks++))
  done
}

systemd_answers() { [[ $(on_machine "$1" systemctl is-system-running) =~ ^(running|degraded)$ ]]; }

# mend_machine NAME UNIT...: makes sure that the machine and these services run.
mend_machine() {
  local name=$1
  shift
  case $(lab_docker inspect -f '{{.State.Status}}' "$name") in
    running) ;;
    paused) lab_docker unpause "$name" ;;
    *) lab_docker start "$name" ;;
  esac
  wait_until "$LAB_WAIT" "systemd on $name" systemd_answers "$name"
  # Resets systemd's limit for starts, which many restarts in a row would reach.
  on_machine "$name" systemctl reset-failed
  on_machine "$name" systemctl start "$@"
  await_machine "$name"
}

# ensure_machine_image: loads the image into an engine that was started from the small template.
ensure_machine_image() {
  lab_docker image inspect lab/machine:1 >/dev/null 2>&1 && return
  zstd -q -dc "$(artefact machine-rootfs)/rootfs.tar.zst" |
    DOCKER_TIMEOUT=300 lab_docker import -c 'CMD ["/lib/systemd/systemd"]' -c 'ENV container=docker' - lab/machine:1
}

# machine_known_hosts ADDRESS...
machine_known_hosts() {
  local address key
  for address; do
    for key in "$(artefact ssh-keys)"/host_*.pub; do printf '%s %s\n' "$address" "$(cut -d' ' -f1,2 "$key")"; done
  done
}

# mysql_ids_of_machine: prints UID:GID of mysql in the machines' image.
mysql_ids_of_machine() { cat "$(artefact machine-rootfs)/mysql-ids"; }
