#!/usr/bin/env bash
# The steps on files over ssh with sudo, and in a container with BusyBox.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

over_ssh
run eval "local host = $place
  io.write(host:read({ 'id', '-un' }).stdout, host:read({ 'id', '-un' }, { as_user = 'lab' }).stdout)
  host:write_file('$scratch/own', 'a') host:edit('$scratch/own', string.upper) print(host:stat('$scratch/own').owner)"
exits 0 "as_user of a connection"
prints $'root\nlab\nroot'
all_file_steps
keeps_promises files_are_right
copies_large_files

afresh
head -c 3000000 /dev/zero >uploaded
steps "on:copy('uploaded', dir .. '/uploaded')"
long run --record upload.rec p.lua
holds "the recording has an upload into the backup" grep -q "$scratch/backups/[^/]*/[0-9a-f]*/upload" upload.rec
cat >upload_test.lua <<'LUA'
local t = require "ops.test"
t.test("the replay has a backup of another name", function(site)
  site:replay "upload.rec"
  site:run "p.lua"
  t.equal(site:differences(), {})
end)
LUA
run test upload_test.lua
exits 0 "its replay"

afresh
steps "on:file(dir .. '/motd', ('x'):rep(100000))"
"$LAB_COMMAND" fill ssh >/dev/null
OPSHOST_STATE=$PWD/state run run p.lua
mentions "[ensure.no_space]"
same "the state on a full disk" "$before" "$(picture)"
"$LAB_COMMAND" empty ssh >/dev/null
OPSHOST_STATE=$PWD/state run resume last
exits 0 "resumed with free space"

afresh
steps "on:file(dir .. '/motd', os.getenv('TEXT'))"
TEXT=a run run p.lua
on_host=$(latest_run)
same "the mode of a backup" 700 "$(stat -c %a "$scratch/backups/$on_host")"
in_container
steps "on:file(dir .. '/motd', os.getenv('TEXT'))"
TEXT=b run run p.lua
in_box=$(latest_run)
TEXT=c run run p.lua
run runs --prune 2999-01-01 --yes
exits 0 "old runs are pruned"
holds "with their backups" test ! -e "$scratch/backups/$on_host"
holds "the latest one stays" test -d "$scratch/backups/$(latest_run)"
mentions "the backup $scratch/backups/$in_box on box remains"

all_file_steps
keeps_promises files_are_right
run eval "local stats = ($place):stats() print(stats.cpu_percent < 50, stats.received >= 0,
  ('$LAB_MISSING_CONTROLLERS'):find('memory') ~= nil or stats.memory > 0 and stats.memory < stats.memory_limit)"
exits 0 "Container:stats"
prints $'true\ttrue\ttrue'
finish
