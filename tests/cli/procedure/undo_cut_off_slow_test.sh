#!/usr/bin/env bash
# A rollback that is killed at any point takes back all of a step, not only what its goal looks at first.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

procedure 'local function is_there() return machine.read_file("list") == "line" end
ctx:step("both", {
  done = function() return machine.read_file("word") == "new" and is_there() end,
  run = function()
    machine.write_file("word", "new")
    machine.edit("list", function() return "line" end)
  end,
  undo = function()
    machine.write_file("word", "old")
    machine.edit("list", function() return "empty" end)
  end,
})
ctx:step("fails", { run = function() machine.stat("missing") end })'

asked=0 point=0 code=137
while ((code == 137)); do
  point=$((point + 1))
  rm -rf state missing
  printf old >word
  printf empty >list
  run run p.lua
  OPSHOST_KILL_AT=$point run resume last --rollback
  code=$status
  ((code == 137)) || break
  # A rollback that has sent a change goes on by itself, and one that is over does not begin the work again.
  rollback=(--rollback)
  ! grep -q '"k":"intent".*"step":"undo: ' state/runs/*/journal.jsonl || rollback=()
  touch missing
  run resume last "${rollback[@]}"
  if ((status == 3)); then
    asked=$((asked + 1))
    [[ $(cat list) == line ]] && answer=retry || answer=skip
    run resume last --rollback --in-doubt "$answer"
  fi
  [[ "$(cat word list)" == oldempty ]] || same "killed at point $point" "oldempty" "$(cat word list)"
  run runs
  grep -q ' rolled_back ' "$TMPDIR/stdout" || same "killed at point $point" rolled_back "$(cat "$TMPDIR/stdout")"
done
exits 0 "a rollback with fewer than $point points"
holds "it was killed at many, and asked where only a person can tell" test "$point" -gt 10 -a "$asked" -gt 0
finish
