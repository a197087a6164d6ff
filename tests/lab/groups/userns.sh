# A Docker engine that remaps users (--userns-remap): root in its containers is user 100000 of the machine.

USERNS_ROOT=100000

# shellcheck source=../lib/docker.sh
source "$LAB_SOURCE/lib/docker.sh"
# shellcheck source=../lib/images.sh
source "$LAB_SOURCE/lib/images.sh"

group_summary() { echo "Docker engine with --userns-remap: Unix socket; image lab/busybox:1"; }
group_after() { :; }
group_obstacle() { engine_obstacle; }
group_artefacts() { :; }
group_serves() { echo "docker: Docker $(docker_in "$LAB_DIR/userns" version --format '{{.Server.Version}}')"; }

# Everything in this engine except its image comes from tests.
remove_userns_containers() {
  local containers
  mapfile -t containers < <(docker_in "$LAB_DIR/userns" ps -aq)
  ((${#containers[@]} == 0)) || docker_in "$LAB_DIR/userns" rm -f -v "${containers[@]}"
}
group_mend() {
  (($# == 0)) || die "the engine is mended as a whole, not '$1' alone"
  wait_until "$LAB_WAIT" "removing the containers of the engine with users of its own" remove_userns_containers
}

group_up() {
  local dir=$LAB_DIR/userns tree
  mkdir -p "$dir"
  make_disk userns 1g "$LAB_DISK/userns"
  echo '{}' >"$dir/daemon.json"
  echo "nobody:$USERNS_ROOT:65536" >"$dir/subuid"
  # Some engines look up the group range by the user's name, others by the group's.
  printf "%s:$USERNS_ROOT:65536\n" nobody nogroup >"$dir/subgid"
  # The engine reads its id ranges in /etc. It has no bridge, because two engines in one network delete each other's
  # rules.
  start_daemon dockerd-userns unshare --mount --propagation private sh -c '
    dir=$1 && shift &&
    mount --bind "$dir/subuid" /etc/subuid && mount --bind "$dir/subgid" /etc/subgid && exec "$@"' sh "$dir" \
    dockerd --config-file "$dir/daemon.json" --userns-remap nobody:nogroup --data-root "$LAB_DISK/userns/data" \
    --exec-root "$LAB_DISK/userns-exec" --pidfile "$dir/dockerd.pid" -H "unix://$dir/docker.sock" --bridge=none \
    --iptables=false --cgroup-parent "/opshost-lab-$LAB_NAME" --add-runtime lab="$LAB_SOURCE/lib/runc" \
    --default-runtime lab
  wait_ready dockerd-userns engine_pings "$dir/docker.sock"
  tree=$(mktemp -d)
  busybox_tree "$tree"
  DOCKER_HOST=unix://$dir/docker.sock import_tree "$tree" lab/busybox:1 'ENV PATH=/bin' 'CMD ["sh"]'
  rm -rf "$tree"
  publish LAB_USERNS_SOCKET "$dir/docker.sock"
  publish LAB_USERNS_ROOT "$USERNS_ROOT"
}
