# Podman 5, through its Docker API.

PODMAN="suite-trixie-podman"

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"
# shellcheck source=../lib/docker.sh
source "$LAB_SOURCE/lib/docker.sh"
# shellcheck source=../lib/images.sh
source "$LAB_SOURCE/lib/images.sh"

group_summary() { echo "Podman 5: Unix socket that answers as Docker's; image lab/busybox:1"; }
group_after() { :; }
group_artefacts() { echo "$PODMAN"; }
group_serves() { echo "docker: Podman $(docker_in "$LAB_DIR/podman" version --format '{{.Server.Version}}')"; }
group_obstacle() {
  engine_obstacle
  suite_obstacle "$PODMAN"
}

remove_podman_containers() {
  local containers
  mapfile -t containers < <(docker_in "$LAB_DIR/podman" ps -aq)
  ((${#containers[@]} == 0)) || docker_in "$LAB_DIR/podman" rm -f -v "${containers[@]}"
}
group_mend() {
  (($# == 0)) || die "Podman is mended as a whole, not '$1' alone"
  wait_until "$LAB_WAIT" "removing the containers of Podman" remove_podman_containers
}

# podman_runtime DIR: writes the runtime. Podman has no setting for the default parent cgroup, and its /libpod_parent
# would stay on the host. So this wrapper moves each container below the lab's cgroup. conmon gets no cgroup ("no-conmon").
podman_runtime() {
  cat >"$1/runc" <<SCRIPT
#!/bin/sh -e
previous=
for argument; do
  [ "\$previous" != --bundle ] ||
    sed -i 's|"cgroupsPath":"/libpod_parent/|"cgroupsPath":"/opshost-lab-$LAB_NAME/|' "\$argument/config.json"
  previous=\$argument
done
exec "$LAB_SOURCE/lib/runc" "\$@"
SCRIPT
  chmod 0755 "$1/runc"
}

# podman_conf DIR FOLDER: writes a complete configuration, because none is installed on this machine.
podman_conf() {
  cat >"$1/containers.conf" <<CONF
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "lab"
conmon_path = ["$2/run/conmon"]
helper_binaries_dir = ["$2/usr/lib/podman"]
[engine.runtimes]
lab = ["$1/runc"]
[containers]
netns = "none"
cgroups = "no-conmon"
log_driver = "k8s-file"
CONF
  printf '[storage]\ndriver = "overlay"\nrunroot = "%s/run"\ngraphroot = "%s/data"\n' "$LAB_DISK/podman" "$LAB_DISK/podman" \
    >"$1/storage.conf"
  mkdir -p "$1/home/.config/containers"
  echo '{"default": [{"type": "insecureAcceptAnything"}]}' >"$1/home/.config/containers/policy.json"
}

group_up() {
  local dir=$LAB_DIR/podman folder tree
  folder=$(artefact "$PODMAN")
  mkdir -p "$dir"
  make_disk podman 1g "$LAB_DISK/podman"
  podman_runtime "$dir"
  podman_conf "$dir" "$folder"
  start_daemon podman env HOME="$dir/home" CONTAINERS_CONF="$dir/containers.conf" \
    CONTAINERS_STORAGE_CONF="$dir/storage.conf" PODMAN_IGNORE_CGROUPSV1_WARNING=yes \
    "$LAB_SOURCE/lib/in-suite.sh" "$folder" podman system service --time 0 "unix://$dir/docker.sock"
  wait_ready podman engine_pings "$dir/docker.sock"
  tree=$(mktemp -d)
  busybox_tree "$tree"
  DOCKER_HOST=unix://$dir/docker.sock import_tree "$tree" lab/busybox:1 'ENV PATH=/bin' 'CMD ["sh"]'
  rm -rf "$tree"
  publish LAB_PODMAN_SOCKET "$dir/docker.sock"
}
