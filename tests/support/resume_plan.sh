# shellcheck shell=bash
# Sourced after cli.sh: compares the plan of a resume with the changes that the resume then sends.

state_checksum() { find "$OPSHOST_STATE/runs" "$OPSHOST_STATE/locks" -type f -exec sha256sum {} + 2>/dev/null | sort | sha256sum; }

# resumes_as_planned WHAT EXIT_CODE [OPTION...]: plans the resume of the last run, and resumes it with that plan. The
# resume may leave out only the changes that the plan calls "unless already done by then".
resumes_as_planned() {
  local before
  before=$(state_checksum || true)
  run plan --resume last --json --save left.json "${@:3}"
  cp "$TMPDIR/stdout" "$TMPDIR/planned"
  exits "$(jq 'if .changes == [] and .exact and all(.questions[]; .kind != "manual") then 0 else 10 end' "$TMPDIR/planned")" \
    "$1: the plan"
  same "the journal and the locks" "$before" "$(state_checksum || true)"
  run resume last --as-planned left.json "${@:3}"
  exits "$2" "$1: the resume"
  "$OPSHOST" show --json last | jq -r '.records | (map(select(.k == "session")) | last.n) as $session
    | .[] | select(.k == "intent" and .n > $session) | "\(.step): \(.function)"' >"$TMPDIR/sent"
  same "the changes" "$(jq -r --rawfile sent "$TMPDIR/sent" '.changes[] | "\(.step): \(.function)" as $line
    | select((.unless_so | not) or ($line | IN($sent | split("\n")[]))) | $line' "$TMPDIR/planned")" "$(<"$TMPDIR/sent")"
}

# A procedure with each kind of work that a resume treats in its own way. It needs procedure.sh.
procedure_of_all_kinds() {
  rm -rf a b && mkdir a b
  procedure_2 'local on = require("ops.ensure").on(ctx, machine)
local stamp = ctx:fact("stamp", function() return #machine.read_file("log") end)
ctx:rolling({ "a", "b" }, { serial = 1 }, function(host)
  ctx:during("drain", { enter = function() sh("out-" .. host) end, leave = function() sh("in-" .. host) end }, function()
    ctx:group("paused", function()
      ctx:cleanup("unpause", function() machine.write_file(host .. "/paused", "no") end)
      ctx:step("pause", { run = function() machine.write_file(host .. "/paused", "yes") end })
      ctx:step("migrate", { run = function() sh("first-" .. host) sh("second-" .. host) end })
    end)
    ctx:handler("restart", { repeatable = true, run = function() sh("restart-" .. host) end }, function()
      on:file(host .. "/app.conf", "stamp = " .. stamp .. "\n")
    end)
  end)
end)'
}

# killed_at POINT: a run of that procedure dies at this kill point, and is resumed. False: the run has no such point.
killed_at() {
  procedure_of_all_kinds
  OPSHOST_KILL_AT=$1 run run p.lua 2>/dev/null
  # shellcheck disable=SC2154  # set by `run`
  ((status != 0)) || return 1
  "$OPSHOST" show --json last 2>/dev/null | jq -en 'input.records | any(.k == "start") and all(.k != "result")' >/dev/null 2>&1 || return 0
  resumes_as_planned "killed at point $1" 0 --in-doubt retry
}
