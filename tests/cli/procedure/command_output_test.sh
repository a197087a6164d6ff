#!/usr/bin/env bash
# A failed command shows both outputs in the report and in `show`; a running one shows its last line at a terminal.
# shellcheck disable=SC2016  # for the shells that the runs begin
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# step OPTIONS BODY
step() {
  cat >p.lua <<LUA
local machine, ops = require "local", require "ops"
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("upgrade", { $1 run = function() $2 end })
end }
LUA
}
has() { grep -qF -- "$2" "$TMPDIR/$1"; }
lacks() { ! grep -rqF -- "$@"; }

echo 'echo "unpacking shop"; echo "no space" >&2; eval "$1"' >job.sh
step '' 'machine.run { "sh", "job.sh", "exit 1" }'
run run p.lua
exits 2 "a failed command"
same "the report has both" "  stdout: unpacking shop
  stderr: no space" "$(sed -n 2,3p "$TMPDIR/stderr")"
run show last
holds "show has both" has stdout 'stderr: no space; stdout: unpacking shop'
run abandon last --reason test

step '' 'ops.deadline("2s", function() machine.run { "sh", "job.sh", "exec sleep 100" } end)'
run run p.lua
holds "after a deadline: stdout" has stderr '  stdout: unpacking shop'
holds "after a deadline: stderr" has stderr '  stderr: no space'
run show last
holds "show after a deadline: stdout" has stdout 'stdout: unpacking shop'
holds "show after a deadline: stderr" has stdout 'stderr: no space'

export OPSHOST_STATE=$PWD/sensitive
step 'sensitive = true,' 'machine.run { "sh", "job.sh", "exit 1" }'
run run p.lua
exits 2 "a sensitive step"
holds "its stdout is not printed or recorded" lacks 'unpacking shop' "$TMPDIR/stderr" sensitive
holds "its stderr is not recorded" lacks 'no space' sensitive

# The words of a command do not decide whether it may still run. A sensitive step records no detail.
for options in '' 'sensitive = true,'; do
  export OPSHOST_STATE=$PWD/killed${options:0:1}
  step "$options" 'machine.run({ "sh", "job.sh", "exec sleep 100 # could not be killed" }, { timeout = 1 })'
  run run p.lua
  holds "the journal says that it was killed ($options)" grep -rq '"k":"outcome".*"was_killed":true' "$OPSHOST_STATE"
  run resume last
  holds "so the resume does not query it ($options)" lacks '"key":"asked"' "$OPSHOST_STATE"
done

export OPSHOST_STATE=$PWD/live TERM=xterm API_KEY=very-secret-key
cat >job.sh <<'SH'
printf 'half\rkey %s\nunfinished' "$KEY"
until [ -e seen ]; do sleep 0.05; done
SH
step '' 'machine.run({ "sh", "job.sh" }, { env = { KEY = ops.secret.env "API_KEY" } })'
watch_progress() {
  for _ in {1..600}; do
    if has stdout '> key'; then break; fi
    sleep 0.05
  done
  touch seen
}
with_person watch_progress run p.lua
exits 0 "at a terminal"
holds "the progress has the last complete line, masked" has stdout '> key ***'
finish
