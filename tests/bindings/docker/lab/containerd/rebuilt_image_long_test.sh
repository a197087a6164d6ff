#!/usr/bin/env bash
# The containerd image store drops the image of a running container when its name is built again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state DOCKER_HOST=unix://$LAB_DOCKER_SOCKET DOCKER_BUILDKIT=1

# build VERSION MODE: Debian's client has BuildKit built in.
build() {
  mkdir -p app
  echo "$1" >app/version
  printf 'FROM %s\nCOPY version /\nENV MODE=%s\nCMD ["sleep", "999"]\n' "$LAB_DOCKER_IMAGE" "$2" >app/Dockerfile
  /usr/bin/docker build -q -t app:latest app >/dev/null
}
has() { test "$(docker exec web sh -c 'echo "$(cat /version) $MODE $OWN"')" = "$1"; }
recreate() { run eval "require('docker').connect():container('web'):recreate { image = 'app:latest', grace = 0, $1 }"; }

holds "the lab has that store" grep -q io.containerd.snapshotter <<<"$(docker info)"
build 1 a
docker run -d --name web --network none -e OWN=mine app:latest >/dev/null
build 2 a
recreate ""
exits 0 "the same settings in a rebuilt image"
holds "the container has the new files and its own variable" has "2 a mine"

build 3 b
recreate ""
exits 2 "another value in the new image"
holds "is named" grep -q "are the container's own: Env MODE. The new image has other values" "$TMPDIR/stderr"
holds "nothing was changed" has "2 a mine"
recreate "env = { MODE = 'c' }"
holds "the script may give the value" has "3 c mine"

build 4 b
cat >release.lua <<'LUA'
return require("ops.procedure").define { summary = "Release", uses = { docker = "destroy" }, run = function(ctx)
  require("ops.ensure").container(ctx, require("docker").connect(), "web",
    { image = "app:latest", grace = 0, stable = "0s", keep_settings = true })
  error("the release is bad")
end }
LUA
run run release.lua
holds "keep_settings keeps the container's" has "4 c mine"
run resume last --rollback --yes
exits 0 "a rollback to the container whose image is gone"
holds "it runs again" has "3 c mine"
finish
