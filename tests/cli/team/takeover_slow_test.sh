#!/usr/bin/env bash
# `journal_copy` in opshost.toml: the refusals, the takeover from another checkout, and the team's runs and locks.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/team/team.sh"

mkdir -p origin/.git
echo 'journal_copy = "ops1"' >origin/opshost.toml
cat >origin/deploy.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
local function add(word) machine.append_file("$team/log", word .. "\n") end
return procedure.define {
  summary = "Deploy", uses = { ["local"] = "change" }, params = { host = procedure.param.host {} },
  run = function(ctx)
    ctx:during("drained", { enter = function() add "drain" end, leave = function() add "undrain" end,
      verify = function() return true end }, function()
      ctx:step("install", { run = function() add "install" end, undo = function() add "remove" end })
      ctx:step("wait", { needs_no_undo = true, run = function()
        if machine.exists("$team/gate") then machine.read({ "cat", "$team/gate" }, { timeout = "10m" }) end
      end })
      ctx:step("start", { run = function() add "start" end, undo = function() add "stop" end })
    end)
  end,
}
LUA
sed 's/summary = /needs_journal_copy = false, &/' origin/deploy.lua >origin/failover.lua
sed 's/^  run = function(ctx)$/& ctx:secret "token"/' origin/deploy.lua >origin/secret.lua
echo 'for _, run in ipairs(require("ops.procedure").unfinished { "web1" }) do print(run.run, run.state) end' >origin/heal.lua

# begin [PROCEDURE]: a run of Alice that has drained its host, and waits.
begin() {
  as alice
  mkfifo "$team/gate"
  "$OPSHOST" run "${1:-deploy.lua}" --host web1 >"$team/first" 2>&1 &
  first=$!
  exec 7>"$team/gate"
  rm "$team/gate"
  id=$(newest_run)
}
go_on() {
  exec 7>&-
  status=0
  { wait "$first" || status=$?; } 2>/dev/null
  cp "$team/first" "$TMPDIR/stderr"
}
killed_run() {
  begin "$@"
  kill -KILL "$first"
  go_on
  wait_until is_disconnected "$id"
  as bob
}
cut_off() {
  touch "$team/down"
  kill -KILL "$(pgrep -P "$first" -f journal-copy)"
  wait_until is_disconnected "$id"
}

new_team
as alice
touch "$team/down"
run run deploy.lua --host web1
exits 2 "no run begins without its copy"
tells <<'END'
opshost: the run was not begun: the copy of the journal on ops1 cannot be reached; stderr: no route to ops1 [journal.no_copy]
What to do: check that `ssh MACHINE opshost version` works without a prompt, or run without a copy: --journal-copy none.
END
run plan deploy.lua --host web1
exits 10 "a plan needs no copy"
run eval "require('local').write_file('note', 'x')"
exits 0 "nor does a plain script"
run run deploy.lua --host web1 --journal-copy none
exits 0 "the operator can do without it"
run run failover.lua --host web1
exits 0 "a failover does so by itself"
mentions "the run continues without a copy and the team's locks"
rm "$team/down"
run run deploy.lua --host web1 --journal-copy "ops1:$team/none/opshost"
exits 2 "the machine lacks opshost"
mentions "needs opshost there; to install this one: ssh -- ops1 'install -D -m 755 /dev/stdin $team/none/opshost' <"
printf '#!/bin/sh\necho "opshost: team is not the id of a run" >&2; exit 1\n' >"$team/old"
chmod 755 "$team/old"
run run deploy.lua --host web1 --journal-copy "ops1:$team/old"
exits 2 "or has version 0.7.0"
mentions "needs a newer opshost there; to install this one: ssh"
sed -i 's/^  run = function(ctx)$/& if false then require("ops.ensure").on(ctx, machine):rebooted {} end/' deploy.lua
run run deploy.lua --host ops1
exits 5 "a run does not reboot that machine"
mentions "ops1 keeps the copy of this run's journal, so the run cannot reboot it"
made "drain install start undrain drain install start undrain"

new_team
begin
as bob
run resume --take-over "$id"
exits 5 "a connected run is not taken over"
mentions "is working on the run $id, which is connected to ops1"
run run deploy.lua --host web1
exits 5 "its host is locked for the team"
mentions "web1 is in use by the run $id"
run runs
mentions "$id" "$TMPDIR/stdout"
run run heal.lua
prints "$id	running"
run show last
exits 1 "last is an own run"
"$OPSHOST" watch "$id" >"$team/watched" 2>&1 7>&- &
watcher=$!
wait_until grep -q 'install: done' "$team/watched"
go_on
exits 0 "the run ends"
holds "watch has followed it" wait "$watcher"
mentions "Run $id: done" "$team/watched"
run report "$id" -
mentions "install" "$TMPDIR/stdout"
holds "reading leaves no run here" test -z "$(ls "$OPSHOST_STATE/runs")"
run run deploy.lua --host web1
exits 0 "the host is free again"
later=$(newest_run)
as alice
run resume --rollback "$id"
exits 5 "a colleague's later run stops a rollback"
mentions "the run $later of"

new_team
killed_run
run run deploy.lua --host web1
exits 5 "a killed run keeps its lock"
mentions "opshost resume $id"
run resume --yes "$id"
exits 3 "the takeover needs its own answer"
tells <<'END'
opshost: Taking over the run RUN from WHO:
  procedure   TEAM/alice/deploy.lua
  parameters  {"host":"web1"}
  hosts       web1
  state       disconnected while running; last record at TIME
  in effect   drained
The procedure uses `local`, which is this machine from now on.
No record on a host can confirm this journal. The takeover is safe only if the run has not continued on FIRST without its copy.
There is no terminal to confirm this; if you are sure, add --take-over [answer.needed]
To answer yes: opshost resume --yes RUN --take-over
END
holds "the question leaves nothing here" test -z "$(ls "$OPSHOST_STATE/runs")"
run plan --rollback "$id"
exits 10 "its rollback can be planned"
rm -r "$team/alice/deploy.lua"
run resume --take-over "$id"
exits 0 "a colleague finishes the run"
made "drain install start undrain"
holds "the copy stays" cmp "$OPSHOST_STATE/runs/$id/journal.jsonl" "$team/ops1/runs/$id/journal.jsonl"
cp deploy.lua "$team/alice"
as alice
run show "$id"
mentions "state      done" "$TMPDIR/stdout"
run run deploy.lua --host web1
exits 0 "the outdated journal of the first machine locks nothing"

new_team
killed_run
run resume --rollback --take-over "$id"
exits 0 "a colleague rolls it back"
made "drain install remove undrain"

new_team
killed_run
run cleanup --take-over "$id"
exits 0 "or ends its block"
made "drain install undrain"
as carol
run abandon "$id" --reason gone
exits 3 "abandon asks, too"
run abandon "$id" --reason gone --take-over
exits 0 "a further colleague abandons it"
as bob
run runs
mentions abandoned "$TMPDIR/stdout"

new_team
killed_run
run run deploy.lua --host web1 --if-locked "replace:$id"
exits 0 "a new run replaces it"
made "drain install install start undrain"
run runs --state unfinished
holds "no run is left" grep -q '^no runs match' "$TMPDIR/stdout"

new_team
killed_run
echo '-- another commit' >>deploy.lua
run resume --take-over "$id"
exits 3 "the checksums must match"
mentions "$team/bob/deploy.lua"
made "drain install"

new_team
begin
kill -STOP "$first"
cut_off
rm "$team/down"
as bob
run resume --take-over "$id"
exits 0 "taken over while the first machine is frozen"
kill -CONT "$first"
go_on
exits 5 "that one begins no further change"
mentions "the run $id is with $(id -un)"
made "drain install start undrain"

new_team
begin failover.lua
cut_off
go_on
exits 0 "a failover outlives the machine with its copy"
mentions "the run has continued without its copy"
rm "$team/down"
run runs
holds "runs completes the copy" cmp "$OPSHOST_STATE/runs/$id/journal.jsonl" "$team/ops1/runs/$id/journal.jsonl"

new_team
killed_run secret.lua
holds "a generated secret stays on its machine" test -z "$(find "$team/ops1" -name 'generated-*')"
run resume --take-over "$id"
exits 3 "so the colleague is asked for it"
new_team
mkdir ops1
touch ops1/share-variables
killed_run secret.lua
run resume --take-over "$id"
exits 0 "unless the team shares variables"

finish
