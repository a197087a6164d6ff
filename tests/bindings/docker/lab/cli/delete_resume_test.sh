#!/usr/bin/env bash
# A step that has deleted a container continues from its record, with the handle that it had.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export DOCKER_HOST=unix://$LAB_DOCKER_SOCKET OPSHOST_STATE=$PWD/state
container=delete-resume-$$
trap 'docker rm -f "$container" >/dev/null' EXIT
docker create --name "$container" "$LAB_DOCKER_IMAGE" true >old-id

cat >p.lua <<LUA
local machine = require "local"
return require("ops.procedure").define { summary = "x", uses = { docker = "destroy", ["local"] = "change" }, run = function(ctx)
  local engine = require("docker").connect "$DOCKER_HOST"
  ctx:step("replace", function()
    local old = engine:container "$container"
    old:delete()
    machine.stat "repaired"
    machine.write_file("deleted-id", old:id() .. "\n")
  end)
end }
LUA
run run p.lua
exits 2 "the step fails after its delete"
docker create --name "$container" "$LAB_DOCKER_IMAGE" true >new-id
touch repaired
run resume last
exits 0 "its resume"
same "the handle is the old container" "$(cat old-id)" "$(cat deleted-id)"
same "a newer container of that name stays" "$(cat new-id)" "$(docker inspect -f '{{.Id}}' "$container")"
finish
