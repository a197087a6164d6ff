#!/usr/bin/env bash
# The rounds of ark.recover, with a site that is a folder: a container is well if it has a file there. What shows only after
# a repair is asked about, and whatever the answer was, a resume with a yes ends the run.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_SCRIPTS=$PWD/own

mkdir -p own/ark/recovery own/ark/lib/recovery
cat >own/ark/lib/recovery/world.lua <<'END'
return { open = function() return { machines = {}, hosts = {} } end }
END
cat >own/ark/lib/recovery/component.lua <<'END'
for _, name in ipairs { "ops.service", "docker", "ssh", "zk", "mysql", "http" } do require(name) end
return { USES = { ["local"] = "change" }, FAULTS = { "software", "crash" } }
END
cat >own/ark/lib/recovery/diagnosis.lua <<'END'
local machine = require "local"
return { read = function()
  local list = {}
  for name, phase, after in machine.read_file("faults"):gmatch("(%S+) (%S+) (%S+)") do
    if not machine.exists("site/" .. name) and machine.exists("site/" .. after) then
      list[#list + 1] = { host = "h1", container = name, phase = phase, fault = "software",
        procedure = "container", seen = "broken", is_decided_once = name == "declined" or nil }
    end
  end
  return { findings = list, notes = {}, unseen = {}, unprobed = {},
    count = 1, awaited = {}, states = { h1 = "up" } }
end }
END
cat >own/ark/recovery/container.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
local text = procedure.param.string {}
return procedure.define { summary = "repair", uses = { ["local"] = "change" },
  params = { target = text, container = text, fault = text },
  run = function(ctx, p)
    if machine.exists("cause") and p.container == "declined" then return end
    if machine.exists("cause") then ctx:fail("its start script is missing") end
    ctx:step("repair", { run = function()
      machine.run { "sh", "-c", 'echo "$0" >>repairs; touch "site/$0"; [ "$0" != fatal ] || kill -KILL $PPID', p.container }
    end })
  end }
END

# site LINE...: each is "CONTAINER PHASE AFTER": it is broken, which shows when AFTER is well.
site() {
  rm -rf site state
  mkdir site
  : >repairs
  printf '%s\n' "$@" >faults
}
repairs() { paste -sd ' ' repairs; }
answers() { echo "{ $1 }" >answers.json; }
begin() { run run --answers answers.json ark.recover; }
# The second round has a new finding before those that were agreed to, each in a stage of its own.
three_stages() { site "first hosts ." "new start first" "agreed recreate ." "last redundancy ."; }

three_stages
answers '"begin": "yes"'
begin
exits 3 "nobody answers about what is new"
same "the rest went on" "first agreed last" "$(repairs)"
holds "it names the question" grep -qF '  h1 new: the question "round 2/begin" needs an answer: This is still broken, or broke meanwhile:' "$TMPDIR/stderr"
answers '"round 2/begin": "yes", "Butler": "green"'
run resume --answers answers.json last
exits 0 "a resume with a yes"
same "each was repaired once" "first agreed last new" "$(repairs)"

three_stages
answers '"begin": "yes", "round 2/begin": "no"'
begin
exits 5 "somebody says no to what is new"
same "the rest went on" "first agreed last" "$(repairs)"
answers '"round 2/begin": "yes"'
run resume --answers answers.json last
exits 3 "somebody changes their mind, and nobody has looked at Butler"
answers '"Butler": "green"'
run resume --answers answers.json last
exits 0 "the yes is kept"
same "each was repaired once" "first agreed last new" "$(repairs)"

for name in failing declined; do
  site "$name start ."
  touch cause
  answers '"begin": "yes", "Butler": "green"'
  begin
  exits 2 "$name: the cause is there"
  for _ in 1 2 3; do
    run resume --answers answers.json last
    exits 2 "$name: a resume that is too early"
  done
  rm cause
  run resume --answers answers.json last
  exits 0 "$name: each resume gets a new attempt"
  same "it was repaired once" "$name" "$(repairs)"
done

site "fatal start ." "other start ."
answers '"begin": "yes"'
{ begin; } 2>/dev/null
exits 137 "a run that is killed in a change"
run resume --in-doubt=stop --answers answers.json last
exits 5 "somebody answers stop"
same "nothing else was changed" fatal "$(repairs)"
finish
