#!/usr/bin/env bash
# opshost scripts runbook: against the steps of real runs, and for a user's procedure with a site's edits.
# shellcheck disable=SC2016  # backquotes in messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

lacks() { same "it does not print: $1" "" "$(grep -F -- "$1" "$TMPDIR/stdout")"; }
follows() { holds "the steps of $1" python3 -B "$OPSHOST_SOURCE/tests/cli/site/runbook_names.py" "$TMPDIR/stdout" "$@"; }

for recording in "$OPSHOST_SOURCE"/examples/libraries/*/*.rec; do
  scripts=${recording%/*}/scripts
  [[ -d $scripts ]] || scripts=.
  run scripts --scripts "$scripts" --json runbook "$(head -1 "$recording" | grep -oP '"procedure":"\K[^"]*')"
  follows "$recording" "$OPSHOST" scripts --scripts "$scripts" --json runbook
done

echo "== a user's procedure"
cat >other.lua <<'END'
return require("ops.procedure").define { summary = "Other", uses = { ["local"] = "change" },
  params = { fast = require("ops.procedure").param.boolean { default = false } },
  run = function(ctx, p)
    if p.fast then ctx:step("never", print) end
    ctx:step("called", function() require("local").run { "echo", "called" } end)
  end }
END
procedure 'local function say(word) machine.run({ "echo", word }, { repeatable = true }) end
  local password = "hunter2-Secret"
  ctx:cleanup("tidy", function() say "tidy" end)
  ctx:section("3.5", { deviation = "One at a time." }, function()
    for _, name in ipairs { "b", "a" } do ctx:step("stop " .. name, { run = function() say(name) end, undo = print }) end
  end)
  ctx:handler("reload", { run = function() say "reload" end }, function()
    require("ops.ensure").on(ctx, machine):file("made", "")
  end)
  ctx:during("drained", { enter = function() say "in" end, leave = function() say "out" end }, function()
    ctx:call("other", {})
  end)
  local is_first = true
  for word in machine.read({ "echo", "x y" }).stdout:gmatch "%S" do
    if not is_first then ctx:step("later " .. word, function() say(password) end) end
    is_first = false
  end
  if not os.getenv "MORE" then return end
  ctx:manual("<b>sign</b>", { text = "Sign *it*.\ncd /var/cache\n     rm -rf *" })
  require(os.getenv "MORE")(ctx)'
site 'steps = { ["p.lua"] = { ["stop a"] = { before = function(ctx) mark(ctx, "ours") end },
  reload = { run = function() require("local").run { "echo", "our reload" } end } } }'
run run --record p.rec p.lua
exits 0 "the real run"
run scripts --json runbook p.lua
follows p.rec
run scripts runbook p.lua
for line in "3.5  (" "deviation: One at a time." "step: stop b  (section 3.5; " 'hooks for "stop a"' "ready step: file made" \
  "step: later *" "state: drained" "step: called" "not listed: the steps of a call"; do
  printed "$line"
done
for word in never hunter2 echo getenv; do lacks $word; done
run scripts --markdown steps p.lua
printed 'manual task: \<b\>sign\</b\>'

echo "== a long helper that has the context under another name"
procedure 'local c = ctx
  local function last() c:step("the last one", function() machine.run { "echo", "last" } end) end
  local function all()
    for _ in ipairs { '"$(seq -s , 30)"' } do
      for _ in ipairs { '"$(seq -s , 30)"' } do c:log "busy" end
    end
    last()
  end
  all()'
site ''
run scripts runbook p.lua
printed "step: the last one"

echo "== each name appears once"
procedure 'local function restart(name)
    ctx:step("stop " .. name, function() machine.run { "stop", name } end)
    ctx:step("start " .. name, function() machine.run { "start", name } end)
  end
  ctx:section("1", function() restart "a" end)
  ctx:section("2", function() ctx:group("again", function() restart "a" end) end)
  ctx:guard("it is safe", print, function() restart "b" end)'
run scripts runbook p.lua
printed "step: stop a  (sections 1, 2; "
lacks "it is safe"
same "the names" "stop a,start a,stop b,start b" "$(grep -oP 'step: \K\w+ \w' "$TMPDIR/stdout" | paste -sd ,)"

echo "== Ark's recoveries"
run scripts runbook ark.recover
printed "procedure: ark.recovery.broker"
for name in control_database business_database; do
  run scripts runbook "ark.recovery.$name"
  lacks "not listed:"
  printed "ark.recovery.slave_parallel_workers = "
done

echo "== two hosts never share the name of a variable"
run scripts runbook hotdb.upgrade.pair
printed "server.xml of * has the role "
lacks ".name>"
printed "2.4.4.1: Stop the backup node"

echo "== secrets"
site "settings = { ark = { deployment = { network_test = [[tool --password 'Hunter2aa1' IMAGE]] } } }"
run scripts --scripts . runbook ark.deployment.install
printed 'ark.deployment.network_test = "tool --password'
lacks Hunter2

echo "== a site's settings and copies"
site 'settings = { ark = { commands = { database_stop = { "ourstop", "--password=hunter2-Secret" } } } }'
run scripts export . ark.maintenance.stop
run scripts --scripts . runbook ark.maintenance.stop
printed 'ark.commands.database_stop = { "ourstop"'
printed "replaces ark.maintenance.stop"
lacks hunter2
run scripts runbook marks.lua
said "marks.lua is no procedure"
finish
