#!/usr/bin/env bash
# The options that change a rule of a resume: trust_done, recheck, command_timeout and whole.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# procedure FIELDS BODY: writes p.lua, and removes the work of the last one.
procedure() {
  rm -rf state log
  cat >p.lua <<END
local machine = require "local"
local function has_log() return machine.exists("log") ~= nil end
local function work_then_fail(options) machine.run({ "sh", "-c", "echo work >>log; false" }, options) end
return require("ops.procedure").define {
  summary = "Work", uses = { ["local"] = "change" }, $1
  run = function(ctx) $2 end,
}
END
}

procedure '' 'ctx:step("work", { done = has_log, run = function() work_then_fail() end })'
long run p.lua
long resume last
exits 3 "without trust_done, a resume asks although the goal holds"
holds "the question says that it holds" grep -qF 'is true now, so sending a change again may make it twice.' "$TMPDIR/stderr"

for repeatable in true false; do
  procedure '' "ctx:step('work', { done = has_log, trust_done = true,
    run = function() work_then_fail { repeatable = $repeatable } end })"
  long run p.lua
  long plan --resume last
  exits 0 "the plan of a resume with trust_done"
  same "planned commands" 0 "$(grep -c 'echo work' "$TMPDIR/stdout")"
  long resume last
  exits 0 "trust_done finishes a failed step; repeatable: $repeatable"
  same "the work" work "$(cat log)"
done

procedure '' 'ctx:step("work", { done = function() return false end, trust_done = true,
  run = function() work_then_fail() end })'
long run p.lua
long resume last
exits 3 "trust_done asks if the goal does not hold"
same "remarks that it holds" 0 "$(grep -c 'is true now' "$TMPDIR/stderr")"

procedure '' 'ctx:step("work", function() machine.run { "sh", "-c", "echo first >>log" } machine.run { "false" } end)'
long run p.lua
sed -i 's/{ "false" }/{ "sh", "-c", "echo corrected >>log" }/' p.lua
long resume last --edited
exits 3 "the corrected command needs an answer"
holds "the question says that it lists the old one" grep -qF 'What is sent next is from the edited script' "$TMPDIR/stderr"
long resume last --answer work@2=retry
exits 0 "the edit needs no second --edited"
same "the work" "first corrected" "$(paste -sd ' ' log)"

readonly SECOND_TRY='ctx:step("work", function()
  machine.run({ "sh", "-c", "test -e log || { touch log; false; }" }, { repeatable = true }) end)'
for check in require wait; do
  for case in true:3 false:0; do
    options="recheck = ${case%:*}"
    [[ $check == require ]] || options+=', timeout = "10ms"'
    procedure '' "ctx:$check('no log', function() return not has_log() end, { $options }) $SECOND_TRY"
    long run p.lua
    long resume last
    exits "${case#*:}" "ctx:$check with recheck = ${case%:*}, after a failed change has made it false"
  done
done

procedure '' 'ctx:step("work", { whole = true, run = function() machine.run { "true" } machine.run { "true" } end })'
long run p.lua
holds "a whole step has its gate" grep -q gate.after_unrepeatable "$TMPDIR/stderr"
holds "a command for the corrected script says that it sends a change again" grep -q \
  '^After you have corrected the script, if the command has not taken effect, send it again: .*=retry --edited$' "$TMPDIR/stderr"
holds "the other answer accepts the correction, too" grep -q '^If it has, continue after it: .*=skip --edited$' "$TMPDIR/stderr"

for case in 1:1 2:0 3:1; do
  procedure "api = ${case%:*}," 'ctx:step("work", function() machine.write_file("log", "") end)'
  long run --unchecked p.lua
  exits "${case#*:}" "api = ${case%:*}"
  same "its changes" "$((1 - ${case#*:}))" "$(find . -name log | wc -l)"
done

procedure 'command_timeout = "10s",' ''
long run p.lua
holds "a default below the bindings' own is refused" grep -q 'is 10s, and must be at least 60s' "$TMPDIR/stderr"

# A virtual clock shows the limits.
mkdir scripts
cat >scripts/site.lua <<'END'
return { steps = { ["hooked"] = { work = { before = function(ctx)
  ctx:step("of the site", function() require("local").run { "slow" } end)
end } } } }
END
limited() {
  cat >"scripts/$1.lua" <<END
local machine = require "local"
return require("ops.procedure").define {
  summary = "Work", uses = { ["local"] = "change" }, $2
  run = function(ctx) $3 end,
}
END
}
readonly SLOW='function() machine.run { "slow" } end' QUICK='function() machine.run { "quick" } end'
limited usual '' "ctx:step('work', $SLOW)"
limited short 'command_timeout = "60s",' "ctx:step('work', $SLOW)"
limited raised 'command_timeout = "60s",' "ctx:step('work', { run = $SLOW, timeout = '10m' })"
limited undone 'command_timeout = "60s",' "ctx:step('work', { run = $QUICK, undo = $SLOW })"
limited hooked 'command_timeout = "60s",' "ctx:step('work', $QUICK)"
limited calls_usual 'command_timeout = "60s",' 'ctx:call("usual", {})'
limited calls_short '' 'ctx:call("short", {})'
cat >limits_test.lua <<'END'
local t = require "ops.test"
local function start(site, name, fails)
  site:at("local"):allow("run", function(argv) return t.after(argv[1] == "slow" and "5m" or 0, {}) end)
  return site:run({ name }, { scripts = "scripts", fails = fails })
end
for name, fails in pairs { usual = false, short = "local.timeout", raised = false, hooked = false, calls_usual = false,
  calls_short = "local.timeout" } do
  t.test(name, function(site) start(site, name, fails or nil) end)
end
t.test("an undo", function(site)
  start(site, "undone")
  site:rollback { fails = "local.timeout" }
end)
END
long test limits_test.lua
exits 0 "command_timeout holds for the steps and undos of its own procedure, and not for hooks"
((status == 0)) || cat "$TMPDIR/stdout"
finish
