#!/usr/bin/env bash
# A release recreates a database that shares the application's .env. The rollback must not stop it before the restore.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/compose.sh"

cat >shared.lua <<'END'
local compose, ensure, procedure, ssh = require "everyday.compose", require "ops.ensure", require "ops.procedure", require "ssh"
return procedure.define { summary = "Up", uses = { ssh = "change" }, run = function(ctx)
  local host = ssh.connect { host = "dk1", as_user = "root" }
  local function record_running()
    host:run({ "sh", "-c", "docker compose ps --services >running" }, { cwd = "/srv/shop", repeatable = true })
  end
  local function migrate() ctx:step("migrate", { run = record_running, undo = record_running }) end
  compose.up(ctx, host, "/srv/shop", { stop = { "web" }, while_stopped = migrate }, function()
    ensure.on(ctx, host):setting("/srv/shop/.env", "TAG", "2")
  end)
end }
END
trap 'on dk1 "docker rm -f shop-db-1 shop-worker-1; rm -f /srv/shop/running" >/dev/null' EXIT
on dk1 'cd /srv/shop; cat >>compose.yml; docker compose --progress quiet up --detach' <<'END'
  db: &idle { image: "shop:1", env_file: .env, network_mode: none, stop_signal: SIGKILL, command: [sleep, infinity] }
  worker: { <<: *idle, image: "shop:${TAG}" }
END
long run shared.lua
exits 0 "the release"
same "the tag in the database's container" 2 "$(on dk1 'docker exec shop-db-1 printenv TAG')"
long resume last --rollback --answer "$DISCARD"
exits 0 "the rollback"
same "the services that ran during the undo" db "$(on dk1 'cat /srv/shop/running')"
same "the tag in the database's container" 1 "$(on dk1 'docker exec shop-db-1 printenv TAG')"
finish
