# Docker engines: creates them from a template, and calls them.

# The label of containers that are machines of the lab.
LAB_MACHINE_LABEL=opshost.lab.machine
# The label that a kubelet gives to the containers of pods.
LAB_POD_LABEL=io.kubernetes.pod.uid

# An empty seccomp profile, for engines that run only the lab's images. runc compiles Docker's own anew for each exec.
NO_SECCOMP_PROFILE=$LAB_SOURCE/lib/no-seccomp.json

engine_pings() { curl -sf --max-time 2 --unix-socket "$1" http://docker/_ping; }

# clone_engine TEMPLATE DATA_ROOT LAYERS: creates a data root with only the images of the template. The layers are not
# copied, because an engine never writes to them: links point to LAYERS, the template's overlay2 directory as this
# engine sees it. So a clone takes milliseconds for any size. (Bind mounts would not work: an engine unmounts everything
# below its data root when it ends.)
clone_engine() {
  local template=$1 data=$2 layers=$3 layer
  mkdir -p "$data/overlay2"
  chmod 0710 "$data" "$data/overlay2"
  cp -a "$template/image" "$data/image"
  cp -a "$template/overlay2/l" "$data/overlay2/l"
  for layer in "$template"/overlay2/*/; do
    layer=$(basename "$layer")
    [[ $layer != l ]] || continue
    mkdir "$data/overlay2/$layer"
    find "$template/overlay2/$layer" -mindepth 1 -maxdepth 1 ! -name diff -exec cp -a {} "$data/overlay2/$layer/" \;
    ln -s "$layers/$layer/diff" "$data/overlay2/$layer/diff"
  done
}

# docker_in DIR ARGUMENTS...: calls the engine in DIR, with a timeout.
docker_in() {
  local socket=$1/docker.sock code=0
  shift
  timeout "${DOCKER_TIMEOUT:-60}" docker -H "unix://$socket" "$@" || code=$?
  ((code != 124)) || warn "no answer within ${DOCKER_TIMEOUT:-60} s: docker $*"
  return "$code"
}
