#!/usr/bin/env bash
# Has written unknown_field_COMMIT.tar.gz: a failed run whose code reads a field that a record lacks.
#   unshare --map-root-user --mount --uts make_unknown_field.sh BINARY ARCHIVE
set -euo pipefail
here=$(dirname "$(realpath "$0")") binary=$(realpath "$1") archive=$(realpath "$2")
# shellcheck source=tests/project/stored/sandbox.sh
source "$here/sandbox.sh"
hostname admin1
cp "$binary" /mnt/bin/opshost

mkdir -p /mnt/case/work
cd /mnt/case/work
cat >mark.lua <<'LUA'
local machine = require "local"
local function log(word) machine.append_file("log", word .. "\n") end
local function mood(where) return where .. ":" .. tostring(machine.stat(".").mood) end
return require("ops.procedure").define { summary = "Mark", uses = { ["local"] = "change" }, run = function(ctx)
  local first = mood "body"
  ctx:step("mark", { run = function() log(first) end, undo = function() log(mood "undo") end })
  ctx:step("check", { repeatable = true, run = function() machine.run { "test", "-e", "ready" } end,
    undo = function() end })
end }
LUA
env -i PATH=/mnt/bin:/usr/bin:/bin HOME=/mnt OPSHOST_STATE="$OPSHOST_STATE" opshost run mark.lua </dev/null || (($? == 2))

mv /mnt/case /mnt/unknown_field
find /mnt/unknown_field -name reserve -delete
tar -C /mnt --sort=name -czf "$archive" unknown_field
