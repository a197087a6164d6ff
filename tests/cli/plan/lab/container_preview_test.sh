#!/usr/bin/env bash
# The diff that a plan shows for write_file in a container.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
docker() { command docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
docker run --name preview lab/busybox:1 sh -c 'seq 3 >/list && chmod 644 /list'
trap 'docker rm preview >/dev/null' EXIT

cat >write.lua <<'END'
require("docker").connect("unix://" .. os.getenv "LAB_DOCKER_SOCKET"):container("preview"):write_file("/list", "1\n2\n4\n")
END
run plan --details write.lua
exits 10 "a plan"
same "its diff" $'   -3\n   +4\n1 change; the plan is exact' "$(tail -n 3 "$TMPDIR/stdout")"

docker run -d --name upgraded lab/busybox:1 sleep 600 >/dev/null
trap 'docker rm -f preview upgraded >/dev/null' EXIT
cat >upgrade.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = { docker = "destroy" }, run = function(ctx)
  local engine = require("docker").connect("unix://" .. os.getenv "LAB_DOCKER_SOCKET")
  require("ops.ensure").container(ctx, engine, "upgraded", { image = "lab/busybox:1", env = { LEVEL = "2" } })
end }
END
run plan --page upgrade.lua
exits 10 "the plan of a replacement"
same "clients notice it, and a rollback undoes it" $'Clients may notice\n1 change. A rollback undoes all of them.' \
  "$(grep -E '^(Clients|Cannot|1 change)' "$TMPDIR/stdout")"
finish
