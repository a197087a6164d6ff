#!/usr/bin/env bash
# The last comparison over ssh: only a command on the same host explains a difference.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

# Logins have a /tmp of their own.
dir=$(mktemp -d /dev/shm/opshost-comparison.XXXXXX)
trap 'rm -rf "$dir"' EXIT
CONNECT="local function connect(number)
  return require('ssh').connect { host = '127.9.0.' .. number, port = $LAB_SSH_PORT, user = '$LAB_SSH_KEY_USER',
    key = '$LAB_SSH_KEY', known_hosts = '$LAB_SSH_KNOWN_HOSTS', as_user = 'root' }
end"
cat >p.lua <<LUA
$CONNECT
return require("ops.procedure").define { summary = "x", uses = { ssh = "change", ["local"] = "observe" },
  run = function(ctx)
    for number = 1, 5 do
      local host = connect(number)
      require("ops.ensure").on(ctx, host, { backups = "$dir/backups" }):file("$dir/" .. number, "new", { name = "conf" .. number })
      if number == 5 then host:close() end
    end
    ctx:step("check", { run = function() require("local").stat("repaired") end })
    ctx:step("start", { run = function() connect(2):run { "true" } end })
  end }
LUA
echo "$CONNECT connect(3):write_file('$dir/3', 'later') connect(4):put('p.lua', '$dir/4')" >script.lua

run run p.lua
exits 2 "the run fails"
id=$(last_id)
run run script.lua
exits 0 "a later script changes two of its files"
echo other | tee "$dir/1" >"$dir/2"
touch repaired
resume_anyway "$id"
exits 2 "the resume"
same "the differences" '[["conf1",false],["conf2",true]]' "$(jq -c '[.differences[] | [.path, .is_warning]]' "$TMPDIR/stdout")"
same "a closed handle" '["conf5"]' "$(jq -c '[.not_checked[].path]' "$TMPDIR/stdout")"
finish
