#!/usr/bin/env bash
# `opshost runs` finds runs by procedure, host, state and time.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

run runs --state failed
exits 0 "no runs at all"
prints "no runs"

cat >touch.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define {
  summary = "x", uses = { ["local"] = "change" }, params = { target = procedure.param.host { doc = "the host" } },
  run = function(ctx, p)
    ctx:step("touch", { run = function() machine.write_file(p.target, "") end })
    ctx:step("look", { run = function() machine.read_file("missing") end })
  end,
}
LUA
sed 's/"look"/"other"/; s/"missing"/p.target/' touch.lua >other.lua
run run touch.lua --target web1
exits 2 "one that fails"
run run other.lua --target web2
exits 0 "one that is done"
run run other.lua --target db1
exits 0 "another"
# Begun a while ago: its time is in its first record and its name.
old=$(find state/runs -mindepth 1 -maxdepth 1 | sort | head -n 1)

# finds "TARGETS" OPTION...: these runs, latest first.
finds() {
  run runs --json "${@:2}"
  exits 0 "runs ${*:2}"
  same "what is found" "$1" "$(grep -o '"targets":"[^"]*"' "$TMPDIR/stdout" | cut -d '"' -f 4 | paste -s -d ' ')"
}
finds "db1 web2 web1"
same "the targets as lists" '["db1"] ["web2"] ["web1"]' "$(grep -oP '"target_list":\K\[.*?\]' "$TMPDIR/stdout" | paste -s -d ' ')"
finds "db1 web2" --procedure other
finds "web1" --procedure touch.lua
finds "web1" --procedure "$PWD/touch.lua"
finds "web2 web1" --host 'web*'
finds "web1" --state failed
finds "web1" --state unfinished
finds "db1 web2" --state "done"
finds "web2" --state "done" --host web2 --procedure 'oth*'
finds "db1 web2 web1" --since 1h
finds "" --before 1h
finds "db1 web2 web1" --since 2020-01-01 --before 2200-01-01
finds "" --since '2200-01-01 05:00'
began=$(grep -o '"t":"[^"]*' "$old/journal.jsonl" | head -n 1 | cut -d '"' -f 4)
finds "db1 web2 web1" --since "${began%.*}Z"

# Hosts that only the script names, or an inventory.
cat >site.yml <<'YAML'
all:
  hosts: { app7: { ansible_host: 192.0.2.7 } }
YAML
chmod go-w site.yml
cat >each.lua <<'LUA'
local machine, inventory = require "local", require "ops.inventory"
return require("ops.procedure").define {
  summary = "x", uses = { ["local"] = "change" }, params = {},
  run = function(ctx)
    ctx:each(inventory.load("site.yml"):hosts(), {}, function()
      ctx:step("touch", { run = function() machine.write_file("touched", "") end })
    end)
  end,
}
LUA
run run each.lua
exits 0 "a host of an inventory"
run runs --host app7
holds "it is found" grep -qF each.lua "$TMPDIR/stdout"

run runs --host web9 --state faild
exits 0 "nothing fits"
prints 'no runs match; none has the host "web9"; did you mean "web1"?; none has the state "faild"; did you mean "failed"?'
run runs --since yesterday
exits 1 "no time"
says <<'END'
opshost: --since takes an age (2h, 7d) or a time in UTC (2026-03-01, "2026-03-01 05:00"), got "yesterday"
`opshost runs --help` shows the usage.
END
run runs --before 2026-13-01
exits 1 "no such month"
run runs
holds "the list is as before" grep -qE '^run +procedure +targets +state +owes +by$' "$TMPDIR/stdout"

# A terminal of 80 columns.
rm -r state
cp touch.lua a_procedure_with_a_name_that_is_much_longer_than_most.lua
run run a_procedure_with_a_name_that_is_much_longer_than_most.lua --target web1.north.example.com
NO_COLOR=1 on_terminal runs
exits 0 "on a terminal"
sed -Ei 's/^[0-9-]{19}/YYYYMMDD-HHMMSS-NNN/; s|  /[^ ]*…onger|  /THE/FOLDER/OF/TESTS…onger|' "$TMPDIR/stdout"
prints 'run                  state   procedure                                 targets
YYYYMMDD-HHMMSS-NNN  failed  /THE/FOLDER/OF/TESTS…onger_than_most.lua  web1….com
(no room for: by; --json has all)'

sed 's/params = { /&all = procedure.param.hosts { doc = "the hosts" }, /' other.lua >twice.lua
run run twice.lua --target db7 --all db7,db8
exits 0 "a host in two parameters"
finds "db7 db8" --procedure twice

finish
