# shellcheck shell=bash
# Sourced after cli.sh: what every ready step promises. The test sets `place`, a Lua expression, and defines
#   reset      makes the state before the run
#   picture    prints the state
# $dir is a directory to work in; the procedure has it as `dir`.
# In memory where possible, because the steps sync what they write.
scratch=$(mktemp -d -p "${scratch_parent:-$([[ -w /dev/shm ]] && echo /dev/shm || echo "$PWD")}" opshost-ensure.XXXXXX)
chmod 755 "$scratch"
trap 'chmod -R u+rwX "$scratch"; rm -rf "$scratch"' EXIT
dir=$scratch/dir
export OPSHOST_STATE=$scratch/state
place=machine target_options='{}' status=0
umask 022

# steps BODY: writes p.lua.
steps() {
  cat >p.lua <<LUA
local machine, ops = require "local", require "ops"
return require("ops.procedure").define { summary = "x",
  uses = { ["local"] = "change", ssh = "change", docker = "destroy", k8s = "destroy", http = "observe" },
  run = function(ctx)
    local place, dir = $place, "$dir"
    local on = require("ops.ensure").on(ctx, place, $target_options)
    $1
    return (ops and machine and dir and on) ~= nil
  end }
LUA
}

afresh() {
  rm -rf "$OPSHOST_STATE"
  reset
}
latest_run() { find "$OPSHOST_STATE/runs" -mindepth 1 -maxdepth 1 -printf '%f\n' | sort | tail -n 1; }
intents() { grep '"k":"intent"' "$OPSHOST_STATE/runs/$(latest_run)/journal.jsonl" || true; }
changes_sent() { intents | wc -l; }
# Counts changes, without those that a plan shows with a condition.
count_certain() { grep -vc -e '"unless_so"' -e '"systemctl","daemon-reload"'; }
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# keeps_promises CHECK: CHECK tests the state after the run. Sets `before` and `after`.
keeps_promises() {
  local first planned
  afresh
  before=$(picture)
  rm -f plan.json
  run plan --page --save plan.json p.lua
  exits 10 "a plan"
  cp "$TMPDIR/stdout" page
  same "the state after the plan" "$before" "$(picture)"
  planned=$(grep '"function"' plan.json | count_certain)
  long run --as-planned plan.json p.lua
  exits 0 "the run follows the plan"
  same "the number of changes" "$planned" "$(intents | count_certain)"
  first=$(latest_run) after=$(picture)
  "$1"
  run plan p.lua
  exits 0 "a second plan is empty"
  run run p.lua
  exits 0 "a second run"
  same "its changes" 0 "$(changes_sent)"
  run plan --rollback "$first"
  exits 10 "a plan of the rollback"
  same "the state" "$after" "$(picture)"
  long resume --rollback "$first"
  exits 0 "the rollback"
  same "the state after the rollback" "$before" "$(picture)"
}

# killed_at POINT ARGUMENT...: false if the command has fewer points.
killed_at() {
  { OPSHOST_KILL_AT=$1 long "${@:2}"; } 2>/dev/null
  [[ $status == 137 ]]
}
has_state() { [[ $("$OPSHOST" show last) == *"state      $1"* ]]; }
has_begun() { grep -qs '"k":"start".*"crc"' "$OPSHOST_STATE"/runs/*/journal.jsonl; }
rolls_back() {
  if [[ $(changes_sent) != 0 ]] && ! has_state rolled_back; then
    long resume --rollback last
    exits 0 "$1: rolled back"
  fi
  same "$1: the state after the rollback" "$before" "$(picture)"
}

# survives_kills STRIDE [FIRST]: after keeps_promises. Kills the run at every STRIDE-th point, from FIRST on, and rolls it
# back. Kills it there again, resumes it, and kills its rollback.
survives_kills() {
  local point=${2:-$1} kills=0 has_more=true
  while $has_more; do
    has_more=false
    afresh
    if killed_at "$point" run p.lua; then
      has_more=true kills=$((kills + 1))
      if has_begun; then rolls_back "killed at $point"; fi
      afresh
      killed_at "$point" run p.lua || true
      if ! has_begun; then long run p.lua; elif has_state "done"; then status=0; else long resume last; fi
    fi
    exits 0 "killed at $point: resumed"
    same "the state" "$after" "$(picture)"
    if killed_at "$point" resume --rollback last; then has_more=true; fi
    rolls_back "its rollback killed at $point"
    point=$((point + $1))
  done
  holds "the run was killed at $kills points" test "$kills" -ge 2
}

# killed_at_new_point ARGUMENT...: at its first point that is not in the file `points`; false if there is none.
killed_at_new_point() {
  { OPSHOST_KILL_NEW=$PWD/points long "$@"; } 2>/dev/null
  [[ $status == 137 ]]
}
# resumed_until STATE OPTION...
resumed_until() {
  while killed_at_new_point resume "${@:2}" last; do :; done
  holds "$1 after $(wc -l <points) kills" has_state "$1"
  # Not change.answered: a command can finish after a kill at the note of its pid, and is then never sent again.
  holds "at points of changes, too" grep -q '^journal.synced intent' points
}
# runs_with_every_kill: one run, which is killed at each of its points and resumed to the next.
runs_with_every_kill() {
  afresh
  : >points
  while ! has_begun && killed_at_new_point run p.lua; do :; done
  resumed_until "done"
}
# survives_every_kill: after keeps_promises; the same for its rollback. Much quicker than `survives_kills 1`.
survives_every_kill() {
  runs_with_every_kill
  same "the state" "$after" "$(picture)"
  : >points
  resumed_until rolled_back --rollback
  same "the state" "$before" "$(picture)"
}
# rollback_survives_every_kill: the same after an undisturbed run, and without keeps_promises.
rollback_survives_every_kill() {
  afresh
  before=$(picture)
  long run p.lua
  exits 0 "the run"
  : >points
  resumed_until rolled_back --rollback
  same "the state after the rollback" "$before" "$(picture)"
}
