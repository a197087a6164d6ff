#!/usr/bin/env bash
# everyday.compose with a moved tag, a one-shot service, a new service, a crash loop, and without Compose.
# shellcheck disable=SC2016
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/compose.sh"

cat >up.lua <<'END'
local compose, ensure, procedure, ssh = require "everyday.compose", require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define { summary = "Up", uses = { ssh = "change" }, run = function(ctx)
  local host = ssh.connect { host = "dk1", as_user = "root" }
  compose.up(ctx, host, "/srv/other app", {}, function()
    ensure.on(ctx, host):directory("/srv/other app")
    ensure.on(ctx, host):file("/srv/other app/app.env", "PRICE='5$'\n", { mode = "0600" })
    ensure.on(ctx, host):copy("other.yml", "/srv/other app/compose.yml")
  end)
end }
END
cat >other.yml <<'END'
x-common: &common { network_mode: none, stop_signal: SIGKILL, command: [sleep, infinity], env_file: app.env }
services:
  setup: { <<: *common, image: "shop:1", command: ["true"] }
  db: { <<: *common, image: "shop:1", volumes: ["./:/project"] }
  web: { <<: *common, image: "other:latest", depends_on: { setup: { condition: service_completed_successfully } } }
END
in_project() { on dk1 "cd '/srv/other app'; $1"; }
clean() { on dk1 'docker ps -aq --filter name=otherapp- | xargs -r docker rm -f; rm -rf "/srv/other app"' >/dev/null; }
web() { in_project 'docker compose exec -T web printenv RELEASE PRICE' | xargs; }
trap clean EXIT

on dk1 'docker tag shop:1 other:latest'
long plan --page --save plan.json up.lua
shows "db: create with shop:1"
long run --as-planned plan.json
exits 0 "the first installation"
db=$(in_project 'docker compose ps -q db')
long plan up.lua
exits 0 "the second plan"

on dk1 'docker tag shop:2 other:latest'
long run up.lua
exits 0 "a moved tag"
same "web" '2 5$' "$(web)"
long resume last --rollback --yes
exits 0 "its rollback"
same "web" '1 5$' "$(web)"
same "the container of db" "$db" "$(in_project 'docker compose ps -q db')"

on dk1 'c=$(docker create shop:2); docker commit -c "ENTRYPOINT [\"false\"]" "$c" other:latest; docker rm "$c"' >/dev/null
long run up.lua --on-failure rollback
mentions "the service web of /srv/other app has exited with code 1"
same "web after a moved tag that crashes" '1 5$' "$(web)"

on dk1 'docker tag shop:1 other:latest'
in_project 'docker compose --progress quiet up -d'
sed -i '/web:/s/ }$/, labels: { team: shop } }/' other.yml
echo '  worker: { <<: *common, image: "shop:1", restart: always, command: [sh, -c, "echo no queue; sleep 1; exit 3"] }' >>other.yml
long plan --page up.lua
shows "web: recreate with new settings"
long run up.lua
exits 2 "a crash loop"
mentions "the service worker of /srv/other app is in a crash loop (exit code 3); its log ends with:"
mentions "no queue"
long resume last --rollback --yes
exits 0 "its rollback"
same "the containers" "otherapp-db-1 otherapp-setup-1 otherapp-web-1" \
  "$(on dk1 'docker ps -a --filter name=otherapp- --format {{.Names}}' | sort | xargs)"
same "the label" "" "$(on dk1 'docker ps -q --filter label=team=shop')"

# The rollback of a moved tag creates containers from stdin, so Compose's label no longer names the files.
sed -i '/worker:/d' other.yml
in_project 'echo "services: {web: {profiles: [site], environment: {PRICE: \"7\"}}}" >second.yml
  docker compose --progress quiet -f compose.yml -f second.yml up -d web; docker tag shop:2 other:latest'
long run up.lua
long resume last --rollback --yes
same "web with a second file, after a rollback" "1 7" "$(web)"
long run up.lua
same "web after the next release" "2 7" "$(web)"

on dk1 'mv /usr/local/lib/docker/cli-plugins/docker-compose /root/'
long plan up.lua
on dk1 'mv /root/docker-compose /usr/local/lib/docker/cli-plugins/'
mentions "docker-compose 1.x is not supported"
finish
