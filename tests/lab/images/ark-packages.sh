# The packages of a new Ark site: images.tar, a registry's folder as the vendor packs it, and registry.tar, the image of
# the registry itself. And "engine", a data root for the machines' engines: it has only lab/machine:1, on which all these
# images are built, so that nothing large is copied.

inputs() {
  echo "artefact machine-engine"
  echo "artefact machine-rootfs"
  echo "artefact mysql-datadir"
  echo "artefact suite-bookworm-ark"
  echo "file ark/images"
  echo "file ark/site.sh"
  echo "file bare/mysql"
  echo "file bare/registry.yml"
  echo "file lib/docker.sh"
  echo "file lib/images.sh"
  echo "file lib/scratch-engine.sh"
}

# shellcheck source=../lib/images.sh
source "$LAB_SOURCE/lib/images.sh"

PUSH_TO=127.0.0.1:5000

# derived_image IMAGE CONTEXT LINE...: the same name for an image with more in it.
derived_image() {
  local image=$1 context=$2
  shift 2
  printf '%s\n' "FROM $image" "$@" >"$context/Dockerfile"
  DOCKER_BUILDKIT=0 timeout 300 docker build -q -t "$image" "$context"
}

# The stand-in of Swarm does not ask ZooKeeper for its nodes.
know_nodes() {
  local context machine nodes
  # shellcheck source=../ark/site.sh
  source "$LAB_SOURCE/ark/site.sh"
  context=$(mktemp -d)
  nodes=$(for machine in "${ARK_MACHINES[@]}"; do echo "$machine=${ARK_ADDRESS[$machine]}:2376"; done | paste -sd,)
  derived_image "$(image_like base/swarm)" "$context" "ENV SWARM_NODES=$nodes"
  rm -rf "$context"
}

# A shell in front of the server would lose the variable zookeeper.port, whose name is none for it.
start_zookeeper_alone() {
  local context
  context=$(mktemp -d)
  derived_image "$(image_like ark/zookeeper)" "$context" 'ENTRYPOINT ["zookeeper-main"]'
  rm -rf "$context"
}

make_first_data() {
  local context
  context=$(mktemp -d)
  cp -a "$(artefact_dir mysql-datadir)/data" "$context/data"
  cp -a "$LAB_SOURCE/bare/mysql" "$context/root"
  derived_image "$(image_like ark/mysql)" "$context" 'COPY root/ /' 'COPY data/ /u01/first-data/'
  rm -rf "$context"
}

image_like() { awk -v part="/$1:" 'index($1, part) { print $1 }' "$LAB_SOURCE/ark/images"; }

# registry_image OUT: an image with nothing but the registry and its libraries.
registry_image() {
  local tree suite program library
  tree=$(mktemp -d)
  suite=$(artefact_dir suite-bookworm-ark)
  program=$suite/usr/bin/docker-registry
  busybox_tree "$tree"
  mkdir -p "$tree/etc/docker/registry" "$tree/var/lib/registry"
  cp "$program" "$tree/bin/"
  cp "$LAB_SOURCE/bare/registry.yml" "$tree/etc/docker/registry/config.yml"
  for library in $(ldd "$program" | grep -o '/[^ ]*'); do
    mkdir -p "$tree$(dirname "$library")"
    cp -L "$library" "$tree$library"
  done
  import_tree "$tree" registry:2 'ENTRYPOINT ["docker-registry", "serve", "/etc/docker/registry/config.yml"]'
  docker save -o "$1/registry.tar" registry:2
  rm -rf "$tree"
}

# The first push packs the machines' file system, which takes a minute or two, and much longer on a busy machine.
push_images() {
  local image rest
  while read -r image rest; do
    docker tag "$image" "$PUSH_TO/${image#*/}"
    timeout 1800 docker push -q "$PUSH_TO/${image#*/}"
  done < <(grep -Ev '^(#|$)' "$LAB_SOURCE/ark/images")
}

fill_engine() {
  local out
  out=$(dirname "$data")
  registry_image "$out"
  know_nodes
  start_zookeeper_alone
  make_first_data
  mkdir -p "$out/package/data"
  start_daemon registry env REGISTRY_HTTP_ADDR=$PUSH_TO REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY="$out/package/data" \
    "$(artefact_dir suite-bookworm-ark)/run/docker-registry" serve "$LAB_SOURCE/bare/registry.yml"
  wait_ready registry curl -sf "http://$PUSH_TO/v2/"
  push_images
  stop_server registry
  docker images --format '{{.Repository}}:{{.Tag}}' | grep -vx lab/machine:1 | xargs docker rmi -f
  docker image prune -f
}

make_it() {
  # shellcheck source=../lib/docker.sh
  source "$LAB_SOURCE/lib/docker.sh"
  local template
  template=$(artefact_dir machine-engine)/data
  clone_engine "$template" "$1/engine" "$template/overlay2"
  unshare --net --pid --mount --ipc --fork --kill-child --mount-proc --propagation private \
    bash "$LAB_SOURCE/lib/scratch-engine.sh" "$1/engine" ark-packages
  tar -C "$1/package" -c -f "$1/images.tar" data
  rm -rf "$1/package"
}
